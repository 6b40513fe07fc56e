"""arithmetic.py - verifies a draft's equations, such as "12 x 3 = 36", and the totals of its lists.

An equation has two or more numbers with + - x * / between them, an equals sign and a result. Plus
and minus need spaces around them. The result may be rounded or truncated (2/3 = 0.67). Numbers may
have units, as in "3 seats x 12 EUR = 36 EUR". An equation that converts units is skipped, such as
"2 hours - 30 minutes = 90 minutes".

A list has two or more lines that end in a number: bullets, table rows, or "label: amount" with a
unit. Its total is the next line labeled as one, even after a blank line. Only amounts in the
total's unit count. All other text is ignored, because a false positive would block a good draft.
"""

import re
from fractions import Fraction

from findings import answer, draft, finding

# Each character becomes exactly one, so positions stay the same.
WIDE = str.maketrans("０１２３４５６７８９．，＋－×＊／＝（）", "0123456789.,+-x*/=()")
NUMBER = r"[$€£¥]?\d+(?:,\d{3})*(?:\.\d+)?"
UNIT = r"(?:\s?(?:%|[$€£]|[A-Za-zÀ-ɏ]{1,12}|か月|[一-龯ァ-ヶ]{1,4}))?"
AMOUNT = rf"{NUMBER}{UNIT}"
OPERATOR = r"(?:\s*[x×*·/÷]\s*|\s+[-+−–]\s+)"
STATEMENT = re.compile(
    rf"(?<![A-Za-z\d_.,^)])({AMOUNT}(?:{OPERATOR}{AMOUNT}){{1,20}})"
    rf"\s*=\s*(-?{NUMBER})(?![.,]?\d)"
    rf"(?!{UNIT}{OPERATOR}[\d(])({UNIT})"
)
# The text before a match ends in an operator, so the match is only part of an expression.
ENDS_IN_OPERATOR = re.compile(r"\S[ \t]*(?:[-+−*/^×·÷(]|\bx)[ \t]*$")
LINE = re.compile(
    rf"\s*([-*•・|]|[^:：|]+[:：]).*?(-?{NUMBER})({UNIT})"
    r"(?:です|になります)?[.。]?\s*(?:\([^()]*\)\s*)?\|?\s*$"
)
LINE_MAX, ITEMS_MAX = 500, 1000  # the rest of a line, and longer lists, are ignored
TOTAL = re.compile(r"\b(?:sub|grand )?total\b|\bsum\b|合計|小計|総計|総額", re.I)
LESS = re.compile(r"discount|credit|refund|値引|割引|返金", re.I)
WITHIN = re.compile(r"\bof which\b|\bincl|うち|内税", re.I)  # part of another amount


def value(text):
    return Fraction(re.sub(r"[^\d.-]", "", text.replace("−", "-")))


def unit(number, behind):
    """Returns the unit, such as "eur", "seat" or "$", or an empty string."""
    return behind.strip().lower().rstrip("s") or number.strip("-0123456789,. ")


def compute(expression, result_unit):
    """Returns the value, or None if it is ambiguous. "+ 10 %" adds 10% of the preceding terms."""
    parts = re.split(rf"({OPERATOR})", expression)
    amounts = [
        (value(number), unit(number, behind))
        for number, behind in (
            re.fullmatch(rf"({NUMBER})({UNIT})", part).groups() for part in parts[::2]
        )
    ]
    operators = [operator.strip() for operator in parts[1::2]]
    units = {name for _, name in amounts if name not in ("", "%")}
    adds_unlike_units = len(units) > 1 and set(operators) & set("+-−–")
    if adds_unlike_units or (units and result_unit and result_unit not in units):
        return None
    terms = [amounts[0][0] / (100 if amounts[0][1] == "%" else 1)]
    for operator, (operand, name) in zip(operators, amounts[1:]):
        operand = operand / 100 if name == "%" else operand
        if operator in "x×*·":
            terms[-1] *= operand
        elif operator in "/÷":
            if not operand:
                return None
            terms[-1] /= operand
        else:
            sign = 1 if operator == "+" else -1
            terms.append(sign * operand * (sum(terms) if name == "%" else 1))
    return sum(terms)


def format_number(number):
    return f"{float(number):,.6f}".rstrip("0").rstrip(".")


def is_right(exact, stated):
    return abs(exact - value(stated)) < Fraction(1, 10 ** len(stated.partition(".")[2]))


def statements(text, plain):
    for match in STATEMENT.finditer(plain):
        expression, stated, behind = match.groups()
        if ENDS_IN_OPERATOR.search(plain[max(match.start() - 40, 0) : match.start()]):
            continue
        exact = compute(expression, unit(stated, behind))
        if exact is not None and not is_right(exact, stated):
            yield finding(
                5,
                f"{expression} is {format_number(exact)}, not {stated}",
                text[match.start() : match.end(2)],
            )


def valid_totals(items):
    """Returns the acceptable totals for a list of (amount, is_total) pairs.

    A total may add up all amounts, or those since the last total, with or without that total.
    """
    last = max((i for i, (_, is_total) in enumerate(items) if is_total), default=0)
    since = sum(amount for amount, _ in items[last:])
    of_all = sum(amount for amount, is_total in items if not is_total)
    return [of_all, since, since - items[last][0] * items[last][1]]


def totals(text, plain):
    items, gap = [], False
    for line, raw in zip(plain.split("\n"), text.split("\n")):
        match = LINE.match(re.sub(r"\*\*|__", "", line[:LINE_MAX]))
        is_total = bool(match and TOTAL.search(line))
        if not line.strip():
            gap = True
            continue
        is_table_rule = re.fullmatch(r"[\s|:-]*", line)
        if (gap and not is_total) or (not match and not is_table_rule):
            items = []
        gap = False
        if not match or WITHIN.search(line):
            continue
        mark, number, name = match[1], match[2], unit(match[2], match[3])
        is_checked = is_total and len(items) < ITEMS_MAX
        alike = [item[1:] for item in items if item[0] == name] if is_checked else []
        if len(alike) > 1 and name != "%" and value(number) not in valid_totals(alike):
            total = format_number(valid_totals(alike)[0])
            yield finding(5, f"the amounts above add up to {total}, not {number}", raw)
        if name or len(mark) == 1:
            amount = -abs(value(number)) if LESS.search(line) else value(number)
            items.append((name, amount, is_total))


text = draft()
plain = text.translate(WIDE)
answer([*statements(text, plain), *totals(text, plain)])
