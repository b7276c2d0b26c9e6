from scheduler.aliases import install_aliases

install_aliases()
