"""Measures My data on a phone, in a `webdriver.Browser` that has the page open."""
import pathlib
import re
from typing import Any

WIDTH, HEIGHT = 390, 844
SCREENS_MAX, WORDS_MAX = 4, 400
#: The buttons that open and close all details. English comes last, so that the page stays in English.
TOGGLES = {"fr": ("Afficher tous les détails", "Masquer tous les détails"), "en": ("Show all details", "Hide all details")}
JARGON = re.compile(r"deposit times|subject ids|\b[A-Z] \d [a-z]\b")

SET_LANGUAGE = """const select = document.querySelector('.settings select');
select.value = arguments[0]; select.dispatchEvent(new Event('change'))"""
FIRST_SCREEN_BOTTOMS = "return [...document.querySelectorAll('.lead, .transfers, .rights button')].map(one => one.getBoundingClientRect().bottom)"
TOO_WIDE = """return [document.documentElement, ...document.querySelectorAll('main *')]
  .filter(one => one.scrollWidth > arguments[0] || one.getBoundingClientRect().right > arguments[0]).map(one => one.outerHTML.slice(0, 80))"""


def assert_brief(browser: Any, shots_folder: pathlib.Path | None = None) -> dict[str, dict[str, float]]:
    """Checks the page in each language, and returns its words and screens, header and footer included. Leaves all details closed."""
    figures = {}
    browser.find(".rights")
    for language, (show, hide) in TOGGLES.items():
        browser.run(SET_LANGUAGE, language)
        browser.wait(lambda: browser.run("return document.documentElement.lang") == language, f"the page in {language}")
        if show in browser.text():
            browser.follow(show)
        browser.shows(hide)
        assert browser.run(TOO_WIDE, WIDTH) == []
        assert JARGON.findall(browser.text()) == []
        browser.follow(hide)
        browser.shows(show)
        browser.run("scrollTo(0, 0)")
        if shots_folder:
            browser.picture(shots_folder / f"my-data-{language}.png")
        bottoms = browser.run(FIRST_SCREEN_BOTTOMS)
        assert len(bottoms) == 5 and max(bottoms) <= HEIGHT, bottoms
        words = len(browser.text().split())
        screens = browser.run("return document.documentElement.scrollHeight") / HEIGHT
        assert words <= WORDS_MAX and screens <= SCREENS_MAX, f"{words} words and {screens:.1f} screens:\n{browser.text()}"
        figures[language] = {"words": words, "screens": round(screens, 1)}
    return figures
