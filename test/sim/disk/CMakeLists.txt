causeway_library(sim_disk TEST SOURCES sim_disk.cc HEADERS sim_disk.h DEPS core_base core_wal)
