causeway_library(cluster_campus
  SOURCES campus.cc content.cc copier.cc cut_taker.cc follower.cc orders.cc roles.cc source.cc state_changes.cc
          steward.cc tail.cc wishes.cc words.cc
  HEADERS campus.h content.h copier.h cut_taker.h follower.h orders.h ports.h roles.h source.h state_changes.h
          steward.h tail.h wishes.h word_fields.h words.h
  DEPS cluster_members)
