"""A browser that a test uses as a person would, by the W3C's WebDriver: Debian's chromium-driver speaks it."""
import base64
import json
import re
import shutil
import subprocess
import time
import urllib.error
import urllib.request

from holdfast import HANG_SECONDS

CHROMEDRIVER = shutil.which("chromedriver")
ELEMENT = "element-6066-11e4-a52e-4f735466cecf"  # under which the protocol names an element


class WebDriverError(Exception):
    pass


def start_chromedriver(log):
    """Returns the process and its port. It takes a free IPv6 port, and exits if a socket has the same port on IPv4. That start is repeated."""
    for _ in range(5):
        with open(log, "w") as errors:
            process = subprocess.Popen([CHROMEDRIVER, "--port=0"], stdout=subprocess.PIPE, stderr=errors, text=True)
        output = ""
        for line in process.stdout:
            if started := re.search(r"started successfully on port (\d+)", line):
                return process, started[1]
            output += line
        process.stdout.close()
        reason = f"chromedriver exited with {process.wait()}:\n{output}{log.read_text()}"
        if "port not available" not in reason:
            break
    raise WebDriverError(reason)


class Browser:
    """One window of a phone's size, with a profile of its own. What is looked for is waited for."""

    def __init__(self, folder, width=390, height=844, arguments=()):
        self.process, port = start_chromedriver(folder / "chromedriver.log")
        self.url = f"http://127.0.0.1:{port}/session"
        options = {"args": ["--headless", "--no-sandbox", "--disable-gpu", f"--user-data-dir={folder}/browser", *arguments],
                   "mobileEmulation": {"deviceMetrics": {"width": width, "height": height, "pixelRatio": 2, "touch": False}},
                   "prefs": {"download.default_directory": str(folder)}}
        capabilities = {"alwaysMatch": {"browserName": "chrome", "goog:chromeOptions": options, "goog:loggingPrefs": {"browser": "INFO"}}}
        self.url += "/" + self.call("POST", "", {"capabilities": capabilities})["sessionId"]

    def call(self, method, path, body=None):
        sent = urllib.request.Request(self.url + path, method=method, data=None if body is None else json.dumps(body).encode(),
                                      headers={"Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(sent, timeout=HANG_SECONDS) as answer:
                return json.load(answer)["value"]
        except urllib.error.HTTPError as error:
            value = json.load(error)["value"]
            raise WebDriverError(f"{value['error']}: {value['message'][:300]}") from None

    def open(self, url):
        self.call("POST", "/url", {"url": url})
        self.wait(self.is_loaded, f"{url} should load")

    def is_loaded(self):
        """On a busy machine, chromedriver 150 can end a navigation while the page is only partly parsed."""
        return self.run("return document.readyState") == "complete"

    def run(self, script, *arguments):
        return self.call("POST", "/execute/sync", {"script": script, "args": list(arguments)})

    def wait(self, condition, what):
        """What the condition answers, as soon as that is true."""
        end = time.monotonic() + HANG_SECONDS
        while True:
            try:
                found = condition()
                if found:
                    return found
                why = ""
            except WebDriverError as error:  # the page is just being left
                why = str(error)
            assert time.monotonic() < end, f"{what}: {why}\n{self.text()}"
            time.sleep(0.05)

    def find(self, selector):
        return self.wait(lambda: self.call("POST", "/element", {"using": "css selector", "value": selector}), selector)[ELEMENT]

    def click(self, selector):
        self.wait(lambda: self.call("POST", f"/element/{self.find(selector)}/click", {}) is None, f"click on {selector}")

    def follow(self, text):
        """Clicks on the link or button that says this."""
        script = "return [...document.querySelectorAll('a, button')].find(each => each.textContent.trim() === arguments[0])"
        element = self.wait(lambda: self.run(script, text), f"a link or button {text!r}")[ELEMENT]
        self.call("POST", f"/element/{element}/click", {})

    def type(self, label, text):
        """Into the field that people know by this label, instead of what is there."""
        script = "return [...document.querySelectorAll('label')].find(each => each.firstChild.data.trim() === arguments[0])?.control"
        element = self.wait(lambda: self.run(script, label), f"a field {label!r}")[ELEMENT]
        self.call("POST", f"/element/{element}/clear", {})
        self.call("POST", f"/element/{element}/value", {"text": text})

    def text(self):
        return self.run("return document.body.innerText")

    def shows(self, text):
        self.wait(lambda: text in self.text() and self.is_loaded(), f"the page should show {text!r}")

    def picture(self, path):
        path.write_bytes(base64.b64decode(self.call("GET", "/screenshot")))

    def close(self):
        try:
            self.call("DELETE", "")
        finally:
            self.process.terminate()
            self.process.wait()
            self.process.stdout.close()
