"""The recipes of config/manual/input.md, on real Excel, PDF and Word files."""
import datetime
import json
import shutil

import pytest
import xlsxwriter
from manuals import runs

MANUAL = "config/manual/input.md"
SCAN = "q 90 0 0 90 0 0 cm BI /W 1 /H 1 /CS /G /BPC 8 /F /AHx ID 80> EI Q"  # only an image
JAPANESE = "a" + "あ" * 3000  # a line that is longer than jq's buffer


@pytest.fixture
def contracts(shell):
    folder = shell.folder / "contracts"
    folder.mkdir()
    yield folder
    shutil.rmtree(folder)


def line(text):
    return f"BT /F1 12 Tf 72 720 Td ({text}) Tj ET"


def write_pdf(path, *pages):
    """Each page is a content stream."""
    font = "<</Font <</F1 <</Type /Font /Subtype /Type1 /BaseFont /Helvetica>>>>>>"
    kids = " ".join(f"{3 + 2 * n} 0 R" for n in range(len(pages)))
    objects = [
        "<</Type /Catalog /Pages 2 0 R>>",
        f"<</Type /Pages /Kids [{kids}] /Count {len(pages)} /MediaBox [0 0 612 792]>>",
    ]
    for page in pages:
        objects += [
            f"<</Type /Page /Parent 2 0 R /Resources {font} /Contents {len(objects) + 2} 0 R>>",
            f"<</Length {len(page)}>>\nstream\n{page}\nendstream",
        ]
    body, index = "%PDF-1.4\n", f"xref\n0 {len(objects) + 1}\n0000000000 65535 f \n"
    for number, content in enumerate(objects, 1):
        index += f"{len(body):010} 00000 n \n"
        body += f"{number} 0 obj\n{content}\nendobj\n"
    trailer = f"trailer\n<</Size {len(objects) + 1} /Root 1 0 R>>\nstartxref\n{len(body)}\n%%EOF\n"
    path.write_text(body + index + trailer)


def write_workbook(shell, *amounts, **options):
    """Each amount is a value and its cell format."""
    with xlsxwriter.Workbook(shell.folder / "Open invoices.xlsx", options) as book:
        sheet = book.add_worksheet()
        columns = "id customer invoice_no amount_cents due_date currency email pay_url"
        sheet.write_row(0, 0, columns.split())
        for row, (amount, shown) in enumerate(amounts, 1):
            sheet.write_row(row, 0, [row, "Jürgen Weiß", "007"])
            sheet.write(row, 3, amount, book.add_format({"num_format": shown}))
            sheet.write(row, 4, datetime.date(2026, 3, 4), book.add_format({"num_format": 14}))
            sheet.write_row(row, 5, ["USD", "j@example.com", "https://pay.example.com/1"])


def texts(shell):
    jobs = map(json.loads, shell.read("jobs.jsonl").splitlines())
    return {job["id"]: job["sources"][0]["text"] for job in jobs}


@runs(MANUAL, "xlsx2csv")
def test_a_workbook_keeps_its_dates_and_amounts(page, shell):
    write_workbook(shell, (123456, "#,##0"), (1.1 * 3000, "General"), date_1904=True)
    shown = page.run(shell)
    for value in "Jürgen Weiß", "007", "$1,234.56", "$33.00", "March 4, 2026", "2 valid jobs":
        assert value in shown


@runs(MANUAL, "xlsx2csv")
def test_an_amount_that_is_converted_wrongly_is_invalid(page, shell):
    write_workbook(shell, (4900, "General"), (4900, '0.00 "USD"'))
    page.run(shell, "xlsx2csv")
    assert "invoices.csv:3: out_of_range: variables.amount_cents" in page.run(shell, status=65)


@runs(MANUAL, "config/recipes/documents-to-jobs")
def test_each_document_becomes_a_job(page, shell, contracts):
    write_pdf(contracts / "Acme lease.PDF", line("Rent is $1,200."), line("It ends in May."))
    shell("pandoc -o 'contracts/-\"Sato\" 契約.docx'", input=f"# Terms\n\n{JAPANESE}")
    assert page.run(shell, "documents-to-jobs") == ""
    found = texts(shell)
    assert found["Acme lease.PDF"].split("\n\n") == ["Rent is $1,200.", "It ends in May.", ""]
    assert found['-"Sato" 契約.docx'] == f"Terms\n\n{JAPANESE}"
    assert "2 valid jobs" in page.run(shell)


@runs(MANUAL, "config/recipes/documents-to-jobs")
def test_no_text_is_lost_silently(page, shell, contracts):
    write_pdf(contracts / "scan.pdf", SCAN, SCAN)
    write_pdf(contracts / "signed.pdf", line("Rent is $1,200."), SCAN)
    (contracts / "broken.docx").write_text("not a zip file")
    (contracts / "notes.txt").write_text("another format")
    shell("pandoc -o contracts/empty.docx")
    shell("pandoc -o contracts/huge.docx", input="\n\n".join([JAPANESE] * 120))

    reported = page.run(shell, "documents-to-jobs", status=65)
    for name in "scan.pdf", "broken.docx", "notes.txt", "empty.docx":
        assert f"{name}: skipped" in reported
    assert "signed.pdf: warning" in reported
    assert list(texts(shell)) == ["huge.docx", "signed.pdf"]
    assert "jobs.jsonl:1: too_large" in page.run(shell, status=65)
