# Defaults of amtool's flags, for all users; ~/.config/amtool/config.yml overrides it.
alertmanager.url: http://localhost:9093/
# author: me
# output: extended
