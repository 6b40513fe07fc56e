"""browser - drives Debian's Chromium with the DevTools protocol, over a pipe.

    with Browser(folder) as browser:
        tab = browser.tab(language="ja")
        tab.open("http://127.0.0.1:8640/")
        tab.submit("a")

Keystrokes, clicks and IME compositions are real input events. Each tab has separate storage.
"""

import base64
import contextlib
import json
import os
import select
import shutil
import signal
import subprocess

from patience import PATIENCE_S, wait_until

PROGRAM = "chromium-headless-shell"  # has no windows to draw, so it needs far less CPU time
MODIFIERS = {"Alt": 1, "Ctrl": 2, "Shift": 8}
KEY_CODES = {"Backspace": 8, "Tab": 9, "Enter": 13, "Escape": 27, "End": 35, "Home": 36}
GUARD_MS = 550  # the web UI ignores input for this long after a page loads


class DevToolsError(Exception):
    """The browser returned an error for a command."""


class Browser:
    def __init__(self, folder):
        assert shutil.which(PROGRAM), "Chromium is missing; run scripts/install-packages"
        # Chromium reads commands from fd 3 and responds on fd 4. Its sandbox cannot run as root.
        command = [
            "sh",
            "-c",
            'exec "$@" 3<&0 4>&1 >&2',
            "sh",
            PROGRAM,
            "--no-sandbox",
            "--disable-gpu",
            "--disable-dev-shm-usage",
            "--no-proxy-server",
            "--disable-background-networking",
            "--hide-scrollbars",
            "--blink-settings=primaryHoverType=2,availableHoverTypes=2",  # as with a mouse
            "--remote-debugging-pipe",
            f"--user-data-dir={folder}/chromium",
        ]
        with open(f"{folder}/chromium.log", "ab") as log:
            self.child = subprocess.Popen(
                command,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                start_new_session=True,
            )
        self.events, self.tabs, self._unread, self._n_sent = [], [], b"", 0

    def __enter__(self):
        return self

    def __exit__(self, *_):
        os.killpg(self.child.pid, signal.SIGKILL)
        self.child.communicate()

    def _read(self):
        while b"\0" not in self._unread:
            assert select.select([self.child.stdout], [], [], PATIENCE_S)[0], "Chromium hangs"
            more = os.read(self.child.stdout.fileno(), 1 << 20)
            assert more, "Chromium has exited"
            self._unread += more
        message, self._unread = self._unread.split(b"\0", 1)
        return json.loads(message)

    def call(self, method, session=None, **params):
        self._n_sent += 1
        command = {"id": self._n_sent, "method": method, "params": params}
        if session:
            command["sessionId"] = session
        self.child.stdin.write(json.dumps(command).encode() + b"\0")
        self.child.stdin.flush()
        while (message := self._read()).get("id") != self._n_sent:
            assert message.get("method") != "Page.javascriptDialogOpening", message
            self.events.append(message)
        if "error" in message:
            raise DevToolsError(f"{method}: {message['error']}")
        return message["result"]

    def tab(self, **options):
        self.tabs.append(Tab(self, **options))
        return self.tabs[-1]

    def close_tabs(self):
        while self.tabs:
            self.call("Target.disposeBrowserContext", browserContextId=self.tabs.pop().context)


class Tab:
    def __init__(self, browser, language="en", headers=None, script=True):
        self.browser = browser
        self.context = browser.call("Target.createBrowserContext")["browserContextId"]
        target = browser.call(
            "Target.createTarget", url="about:blank", browserContextId=self.context
        )
        self.session = browser.call("Target.attachToTarget", flatten=True, **target)["sessionId"]
        for domain in ("Page", "Network", "Runtime", "Log"):
            self.call(f"{domain}.enable")
        self.call(
            "Network.setExtraHTTPHeaders", headers={"Accept-Language": language, **(headers or {})}
        )
        self.call("Emulation.setFocusEmulationEnabled", enabled=True)
        self.call("Emulation.setScriptExecutionDisabled", value=not script)
        self.resize(1280, 800)

    def call(self, method, **params):
        return self.browser.call(method, self.session, **params)

    def events(self, method):
        return [
            event["params"]
            for event in self.browser.events
            if event.get("sessionId") == self.session and event.get("method") == method
        ]

    def resize(self, width, height):
        self.call(
            "Emulation.setDeviceMetricsOverride",
            width=width,
            height=height,
            deviceScaleFactor=1,
            mobile=False,
        )

    def value(self, expression):
        """Evaluates JavaScript, even if scripts are disabled for the page."""
        answer = self.call(
            "Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True
        )
        assert "exceptionDetails" not in answer, answer
        return answer["result"].get("value")

    def text(self, selector):
        return self.value(f"document.querySelector({json.dumps(selector)})?.innerText ?? ''")

    def wait(self, expression):
        def holds():
            with contextlib.suppress(DevToolsError):  # the page is being replaced
                return self.value(expression)

        return wait_until(holds, what=expression)

    def wait_text(self, selector, words):
        self.wait(
            f"document.querySelector({json.dumps(selector)})"
            f"?.innerText.includes({json.dumps(words)})"
        )

    @contextlib.contextmanager
    def loading(self, guard_ms=GUARD_MS):
        """After the block, waits until a new page has loaded and accepts input."""
        before = self.value("performance.timeOrigin")
        yield
        self.wait(f"performance.timeOrigin != {before} && document.readyState == 'complete'")
        self.wait(f"performance.now() >= {self.value('performance.now()') + guard_ms}")

    def open(self, url, guard_ms=GUARD_MS):
        with self.loading(guard_ms):
            self.call("Page.navigate", url=url)

    def reload(self):
        with self.loading():
            self.call("Page.reload")

    def press(self, chord, **more):
        """Presses "a", "Shift+A" or "Ctrl+Enter". A bare "A" is what Caps Lock produces."""
        *held, key = chord.split("+")
        event = {
            "key": key,
            "modifiers": sum(MODIFIERS[name] for name in held),
            "windowsVirtualKeyCode": KEY_CODES.get(key) or ord(key.upper()),
            **more,
        }
        text = "\r" if key == "Enter" else key
        typed = {"text": text} if len(text) == 1 and "Ctrl" not in held else {}
        self.call("Input.dispatchKeyEvent", type="keyDown", **event, **typed)
        self.call("Input.dispatchKeyEvent", type="keyUp", **event)

    def submit(self, chord):
        with self.loading():
            self.press(chord)

    def type(self, text):
        for letter in text:
            self.press(letter, windowsVirtualKeyCode=0)

    def compose(self, text):
        """Starts an IME composition that shows `text` until commit()."""
        self.call(
            "Input.imeSetComposition", text=text, selectionStart=len(text), selectionEnd=len(text)
        )

    def commit(self, text):
        self.call("Input.insertText", text=text)

    def tab_to(self, selector):
        for _ in range(60):
            if self.value(f"document.activeElement.matches({json.dumps(selector)})"):
                return
            self.press("Tab")
        raise AssertionError(f"the Tab key does not reach {selector}")

    def click(self, selector, count=1):
        box = self.value(
            f"document.querySelector({json.dumps(selector)})" ".getBoundingClientRect().toJSON()"
        )
        for kind in ("mousePressed", "mouseReleased"):
            self.call(
                "Input.dispatchMouseEvent",
                type=kind,
                button="left",
                clickCount=count,
                x=box["x"] + box["width"] / 2,
                y=box["y"] + box["height"] / 2,
            )

    def screenshot(self, path):
        with open(path, "wb") as file:
            file.write(base64.b64decode(self.call("Page.captureScreenshot")["data"]))
