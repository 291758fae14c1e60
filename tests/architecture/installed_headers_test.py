#!/usr/bin/env python3
"""Tests the test of the installed headers: each rule is broken once, and the breach is named."""
import unittest

from installed_headers import breaches

CLIENT = "net/client/client.hpp"


class InstalledHeaders(unittest.TestCase):
    def assert_one(self, headers: dict[str, str], words: str) -> None:
        found = breaches(headers, {CLIENT})
        self.assertEqual(len(found), 1, found)
        self.assertIn(words, found[0])

    def test_a_released_header_must_stay(self) -> None:
        self.assert_one({}, f"{CLIENT} is no longer installed")

    def test_a_new_header_is_named_with_the_one_that_reaches_it(self) -> None:
        self.assert_one({CLIENT: '#include "../../net/client/link.hpp"\n', "net/client/link.hpp": ""},
                        f"net/client/link.hpp would be installed, through {CLIENT}")

    def test_only_plain_structs_of_the_model_may_be_added(self) -> None:
        self.assertEqual(breaches({CLIENT: "", "net/model/a.hpp": "#include <string>\nstruct a {};\n"}, {CLIENT}), [])
        self.assert_one({CLIENT: "", "net/model/a.hpp": "#include <kj/async.h>\n"}, "<kj/async.h>")
        self.assert_one({CLIENT: "", "net/model/a.hpp": "template <class T>\nstruct a {};\n"}, "no templates")


if __name__ == "__main__":
    unittest.main()
