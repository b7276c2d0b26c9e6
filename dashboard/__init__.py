"""The pages and APIs."""

import scheduler as scheduler  # installs the import aliases, which cover this package too
