causeway_library(cluster_campus
  DEPS cluster_members)
