#!/usr/bin/env python3
"""The page of alarms cannot differ from the code unnoticed: shown on a small tree."""
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
from alarms_page import BEGIN, END, PAGE, SOURCE, Unreadable, findings  # noqa: E402  (beside this file)

CODE = r'''constexpr std::array kinds{
    alarm_kind{"disk-full", "It is "  // a comment
               "\"full\".", "Run `a | b`; see http://x."},
    alarm_kind{
        "copy-renewed", "Begun anew.", "Look.", event},
};
'''


class AlarmsPage(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.put(SOURCE, CODE)
        self.put(PAGE, f"before\n{BEGIN}| `copy-renewed` | risk |\n| `disk-full` | outage |\n| `gone` | low |\n{END}after\n")
        self.assertEqual(findings(self.root, write=True), [])

    def put(self, path: str, text: str) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text, encoding="utf-8")

    def test_the_written_page_has_every_alarm_by_urgency_and_its_own_text(self) -> None:
        self.assertEqual((self.root / PAGE).read_text(encoding="utf-8"),
                         f"before\n{BEGIN}\n| alarm | urgency | meaning | what to do |\n|---|---|---|---|\n"
                         '| `disk-full` | outage | It is "full". | Run `a \\| b`; see http://x. |\n'
                         f"| `copy-renewed` (event) | risk | Begun anew. | Look. |\n\n{END}after\n")
        self.assertEqual(findings(self.root, write=False), [])

    def test_changed_words_are_found_and_the_page_is_left_alone(self) -> None:
        self.put(SOURCE, CODE.replace("Look.", "Wait."))
        self.assertIn("--write", findings(self.root, write=False)[-1])
        self.assertNotIn("Wait.", (self.root / PAGE).read_text(encoding="utf-8"))

    def test_an_alarm_without_an_urgency_is_found_also_after_writing(self) -> None:
        self.put(SOURCE, CODE.replace("copy-renewed", "new-alarm"))
        for write in (True, False):
            [finding] = findings(self.root, write=write)
            self.assertIn("give the alarm new-alarm an urgency", finding)

    def test_a_line_that_cannot_be_read_is_not_passed_over(self) -> None:
        self.put(SOURCE, CODE.replace('"Look."', "same_advice"))
        self.assertRaisesRegex(Unreadable, ":4:", findings, self.root, write=False)

    def test_a_page_without_its_marks_is_not_written(self) -> None:
        self.put(PAGE, "before\n")
        self.assertRaises(Unreadable, findings, self.root, write=True)


if __name__ == "__main__":
    unittest.main()
