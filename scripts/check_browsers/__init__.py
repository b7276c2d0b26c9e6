"""Opens every kind of page in Firefox, WebKitGTK and Chromium."""
