"""NumPy has a global generator and a pool of native threads, and its users' children are still forked."""

from fork_cases import NOT_FORKED, REPLACING, ForkTestCase

APP = """
os.environ["OPENBLAS_NUM_THREADS"] = "2"
import numpy
numpy.random.random()
matrix = numpy.ones((300, 300))
matrix @ matrix
app.task("probe")(lambda: [numpy.random.random(), float((matrix @ matrix)[0, 0])])
"""


class NumpyTest(ForkTestCase):
    def test_each_child_has_its_own_numbers_and_can_multiply(self):
        worker = self.start(APP, *REPLACING)
        numbers, products = zip(*(self.probe() for _ in range(3)), strict=True)
        self.stop(worker)
        self.assertEqual((len(set(numbers)), set(products)), (3, {300}))
        self.assertNotIn(NOT_FORKED, worker.output())
