causeway_library(core_state
  SOURCES due.cc events.cc exchange.cc fences.cc former_owners.cc groups.cc inbox.cc interests.cc item.cc layout.cc
          losses.cc machine.cc machine_parts.h machine_reads.cc peers.cc publish.cc queues.cc records.cc
          retained.cc room.cc rows.cc sessions.cc share.cc snapshot.cc streams.cc subscribe.cc work.cc
  HEADERS context.h due.h exchange.h fences.h former_owners.h groups.h interests.h item.h kv.h layout.h losses.h
          machine.h outgoing.h peers.h publish.h queues.h records.h retained.h session.h sessions.h snapshot.h
          chunk_fields.h row_fields.h rows.h streams.h tables.h work.h
  DEPS core_base core_message absl::btree absl::flat_hash_map absl::inlined_vector absl::function_ref)
