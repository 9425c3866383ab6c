"""The heavy form of scripts/nemesis: default limits, a load near the most that the cluster takes, and long faults.

nodes     the processes and volumes of the cluster; it notices every process that ends unasked
bulk      the load of `causeway bench`, which is counted and not judged
devices   the devices and apps whose history is judged
sleepers  a fleet that is sent broadcasts and the workers of a shared subscription, which all leave and return
floods    bursts of whole fleets, whose apps must get all
records   publishes that go into a stream, and their judge
recovery  what the cluster must have done within 30 s after a fault
damage    flips bits in the files of a node
growth    asks for splits, follows them, and judges the loss balance
spread    a fleet whose prefix is spread in the middle of the run, and its apps
faults    the faults, the rolling restart and the upgrade
run       puts them together and reports
"""
