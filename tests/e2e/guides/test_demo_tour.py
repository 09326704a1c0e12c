"""`make demo TOUR=1`. The script checks each of its steps; this checks that it takes them all, and that its hints work."""
import pathlib
import re

from test_demo_story import check_hints_of_a_running_demo, demo_folder, run_demo


def test_the_tour_runs_to_its_end(tmp_path: pathlib.Path) -> None:
    with demo_folder(tmp_path) as folder:
        done = run_demo(folder, TOUR="1", KEEP="1")
        assert done.returncode == 0, done.stdout
        assert re.findall(r"(?m)^(\d+)\. [A-Z]", done.stdout) == [str(number) for number in range(1, 11)]
        for text in ("ticket.spent", "witness.away", "party.suspended", "rule.threshold", "sealed.module.import", "has 501 entries"):
            assert text in done.stdout
        check_hints_of_a_running_demo(done.stdout, folder)
