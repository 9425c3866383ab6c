"""The modes of scripts/bench, on the library scripts/rig.

A mode's docstring is its help. It has add_arguments(parser), and run(options, folder), which is given an empty folder,
prints its figures, and may raise Failed or WrongUsage. `arguments`, `bare_client`, `commits`, `machine`,
`peer_brokers`, `two_builds` and `workloads` are what modes share. The mode `figures` runs others, as `figure_list`
says, and reads their JSON.
"""
