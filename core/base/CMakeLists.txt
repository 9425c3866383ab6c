causeway_library(core_base
  SOURCES hash.cc one_line.cc quantity.cc secret_file.cc text.cc
  HEADERS bytes.h check.h concat.h csv.h datagram_gate.h encoding.h flat.h flat_reader.h flat_writer.h hash.h json_string.h latency.h node_name.h one_line.h quantity.h
          random.h result.h secret_file.h seeded_bug.h shortage.h tagged.h text.h time.h
  PRIVATE_DEPS PkgConfig::xxhash)
