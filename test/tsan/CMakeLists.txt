# The top CMakeLists.txt links this target into every program of the preset tsan.
if(TARGET tsan_hooks)
  target_sources(tsan_hooks PRIVATE seen_locks.cc unseen_epoll_removal.cc)
endif()
