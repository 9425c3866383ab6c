causeway_library(cluster_placement
  SOURCES next_step.cc place.cc zones.cc
  HEADERS place.h zones.h
  DEPS cluster_control core_base)
