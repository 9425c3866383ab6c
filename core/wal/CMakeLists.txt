causeway_library(core_wal
  SOURCES format.cc group_table.cc log.cc log_read.cc log_segments.cc posix_disk.cc prepare.cc
          recovery.cc writer.cc
  HEADERS disk.h format.h group_table.h log.h posix_disk.h prepare.h record_fields.h recovery.h types.h
          writer.h
  DEPS core_base absl::btree absl::any_invocable Threads::Threads)
