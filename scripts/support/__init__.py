"""What the scripts share: a server, its clients, a browser and a temporary database."""

from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
