"""Draws the chart of docs/reference/performance.md: Holdfast's rates as multiples of their baselines'."""
from typing import Any

from table import number

BARS = {
    "read_postgres": ("Read", "PostgreSQL, encrypted and audited"),
    "find": ("Lookup by e-mail address", "PostgreSQL, encrypted and audited"),
    "deposit": ("Single deposit", "PostgreSQL, encrypted and audited"),
    "writes": ("Events in batches", "PostgreSQL doing comparable work"),
    "writes_plain": ("Events in batches", "PostgreSQL, only encrypting"),
    "import": ("Import", "PostgreSQL's COPY in plaintext"),
    "read_rps": ("Read", "nginx sending a static file"),
}
WIDTH, LEFT, LONGEST_BAR, TOP, STEP = 860, 300, 330, 52, 44
INK, GREY, BLUE = "#1f2328", "#59636e", "#2f6fb7"


def text(x: float, y: float, words: str, style: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" {style}>{words}</text>'


def draw(rows: dict[str, Any]) -> str:
    """The chart has its own background, because an image cannot know the theme of the page around it."""
    scale = LONGEST_BAR / max(1, *(rows[name]["ratio"] for name in BARS))
    bottom, small = TOP + STEP * len(BARS), f'font-size="12" fill="{GREY}"'
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" viewBox="0 0 {WIDTH} {bottom + 32}" font-family="sans-serif" '
             f'font-size="14" fill="{INK}">', '<rect width="100%" height="100%" rx="8" fill="#f6f8fa"/>',
             text(20, 30, "Holdfast's rate on one core, as a multiple of the baseline's (longer is faster)", 'font-weight="bold"')]
    for place, (name, (work, baseline)) in enumerate(BARS.items()):
        row, y = rows[name], TOP + STEP * place
        parts += [text(20, y + 16, work), text(20, y + 32, f"against {baseline}", small),
                  f'<rect x="{LEFT}" y="{y + 8}" width="{row["ratio"] * scale:.0f}" height="24" fill="{BLUE}"/>',
                  text(LEFT + LONGEST_BAR + 16, y + 25, f"{round(row['ratio'], 2):g}× ({number(row['value'])} {row['unit']})")]
    parts += [f'<path d="M{LEFT + scale:.0f} {TOP}V{bottom}" stroke="{INK}" stroke-dasharray="4 3"/>',
              text(LEFT + scale, bottom + 16, "as fast as the baseline", f'{small} text-anchor="middle"'), "</svg>\n"]
    return "\n".join(parts)
