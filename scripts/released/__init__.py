"""Makes the data directories of test/released and looks for their contents (test/released/README.md)."""
import sys
from pathlib import Path

# The hub's process and the clients are those of the end-to-end tests.
sys.path.append(str(Path(__file__).resolve().parents[2] / "test/e2e"))
