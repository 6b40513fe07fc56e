"""A project from `draftmill init` whose models are functions, behind OpenAI's API.

It needs no other server, so tests and benchmarks can run `try` on the real prompts in a moment."""

import collections
import http.server
import json
import os
import pathlib
import re
import subprocess
import threading

Call = collections.namedtuple("Call", "role model prompt schema response")


def critique(prompt, schema):
    """Passes a draft, and supports each of its derived figures."""
    members = schema["properties"]
    figures = [
        {"figure": int(no), "derivation": f"{line}, as the task asks.", "supported": True}
        for no, line in re.findall(r"^figure (\d+): (.*)", prompt, re.M)
    ]
    return {
        **({"figures": figures} if "figures" in members else {}),
        "ratings": dict.fromkeys(members["ratings"]["properties"], "ok"),
        "issues": [],
        "reasons": "Every statement follows from the data, and the text does what the task asks.",
        "score": 95,
        "verdict": "pass",
    }


def text_of(content):
    return content if isinstance(content, str) else "".join(part["text"] for part in content)


def count_tokens(n_bytes):
    """Avoids multiples of 1,024, which look like a cut prompt, and so cost another call."""
    n = n_bytes // 4
    return n if n % 1024 else n - 1


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        prompt = "\n".join(text_of(message["content"]) for message in request["messages"])
        schema = request.get("response_format", {}).get("json_schema", {}).get("schema")
        status, body = self.respond(request, prompt, schema)
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body.encode())))
        self.end_headers()
        self.wfile.write(body.encode())

    def respond(self, request, prompt, schema):
        project = self.server.project
        schema = schema or {"properties": {}}  # one that the API cannot express is in the prompt
        role = "critic" if "score" in schema["properties"] else "writer"
        role = "seeder" if "replace" in schema["properties"] else role
        members = getattr(project, role)(prompt, schema)
        response = json.dumps({"nonce": prompt.split()[-1], **members}, ensure_ascii=False)
        project.calls.append(Call(role, request["model"], prompt, schema, response))
        return 200, json.dumps(
            {
                "model": request["model"],
                "choices": [{"message": {"content": response}, "finish_reason": "stop"}],
                "usage": {
                    "prompt_tokens": count_tokens(len(prompt)),
                    "completion_tokens": len(response) // 4,
                },
            }
        )

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 64


class Project:
    """`writer`, `critic` and `seeder` get a prompt and its schema, and return all but the nonce."""

    def __init__(self, program, folder, writer):
        self.program, self.folder = program, pathlib.Path(folder)
        self.writer, self.critic, self.calls = writer, critique, []
        self.seeder = lambda prompt, schema: {"reason": "", "replace": "", "with": ""}
        self.profile = self.folder / "profiles/reminder.yaml"
        self.server = Server(("127.0.0.1", 0), Handler)
        self.server.project = self
        threading.Thread(target=self.server.serve_forever, args=[0.01], daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()

    def run(self, *words):
        """Runs the program. `calls` then has the calls of this run."""
        self.calls = []
        env = {
            "PATH": os.environ["PATH"],
            "TZ": "UTC",
            "OPENAI_API_KEY": "unused",
            "OPENAI_BASE_URL": f"http://127.0.0.1:{self.server.server_port}/v1",
        }
        return subprocess.run(
            ["draftmill", *words],
            executable=self.program,
            cwd=self.folder,
            env=env,
            input="",
            text=True,
            capture_output=True,
            timeout=300,
        )

    def init(self, rows, *options):
        """Saves the CSV text `rows` as rows.csv, and writes the profile for it."""
        (self.folder / "rows.csv").write_text(rows)
        done = self.run("init", "reminder", "--from=rows.csv", "--language=en-US", *options)
        assert done.returncode == 0, done.stdout + done.stderr
