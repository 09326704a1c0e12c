"""What a browser makes of the pages, where there is one."""
import html
import os
import shutil
import subprocess

import pytest

from holdfast import HANG_SECONDS

FULL_CHROMIUM = shutil.which("chromium")
# The headless shell has the same engine, and opens a page with a third less processor time. `make test-full` uses the full browser.
CHROMIUM = FULL_CHROMIUM if os.environ.get("HOLDFAST_FULL") else shutil.which("chromium-headless-shell") or FULL_CHROMIUM
PHONE = 390  # dots wide; a browser's own window would not be made as narrow, so the page is put into a frame
needs_browser = pytest.mark.skipif(CHROMIUM is None, reason="there is no chromium here")


def browse(folder, page, *options):
    return subprocess.run(
        [CHROMIUM, "--headless", "--no-sandbox", "--disable-gpu", "--hide-scrollbars", f"--user-data-dir={folder}/profile",
         *options, page.as_uri()], capture_output=True, text=True, timeout=HANG_SECONDS)


def width_on_a_phone(folder, page):
    """How wide the page becomes on a phone; more than PHONE, if anything runs over the edge."""
    frame = folder / "frame.html"
    frame.write_text(f"""<!DOCTYPE html><p></p><iframe width="{PHONE}" style="border: 0" onload="document.querySelector('p')
        .textContent = 'wide: ' + this.contentDocument.documentElement.scrollWidth"
        srcdoc="{html.escape(page.read_text())}"></iframe>""")
    shown = browse(folder, frame, "--dump-dom")
    assert "<p>wide: " in shown.stdout, shown.stderr[-500:]
    return int(shown.stdout.split("<p>wide: ")[1].split("<")[0])
