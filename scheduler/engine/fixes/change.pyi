"""Types of a 0.1.0 import path that plugins use. At run time `scheduler.aliases` provides it."""

from scheduler.engine.framework.fixes.change import Effort as Effort
from scheduler.engine.framework.fixes.change import Fix as Fix
from scheduler.engine.framework.fixes.change import pod_patch as pod_patch
