# SPDX-License-Identifier: Apache-2.0
"""The comparison with a baseline finds a regression despite noise, and does not take noise for one."""

import random
import unittest

from bench import BASELINE_REPETITIONS
from limits import Comparison, compare_costs


def failures_in_a_thousand(slowdown, noise):
    rng = random.Random(1)

    def runs(cost):
        return [cost * rng.gauss(1, noise) for _ in range(BASELINE_REPETITIONS)]

    return sum(compare_costs(runs(slowdown), runs(1)) is Comparison.WORSE for _ in range(1000))


class Baseline(unittest.TestCase):
    def test_a_regression_of_30_percent_fails(self):
        self.assertGreater(failures_in_a_thousand(1.3, noise=0.1), 900)

    def test_an_unchanged_build_passes(self):
        self.assertLess(failures_in_a_thousand(1, noise=0.1), 10)

    def test_noise_decides_nothing(self):
        self.assertIs(compare_costs([1, 2, 3], [1, 1.5, 3]), Comparison.UNDECIDED)
        self.assertIs(compare_costs([2], [1]), Comparison.UNDECIDED)


if __name__ == "__main__":
    unittest.main(verbosity=2)
