# The top CMakeLists.txt links this target into every program of the preset tsan.
if(TARGET seen_close)
  target_sources(seen_close PRIVATE seen_locks.cc)
endif()
