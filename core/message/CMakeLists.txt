causeway_library(core_message
  SOURCES command.cc content.cc event.cc losses.cc queue.cc queue_codec.cc run.cc slots.cc steer.cc topic.cc trace.cc
          trace_notes.cc trace_marker.cc trace_context.cc
  HEADERS body.h campus.h command.h command_fields.h command_parts.h cover.h content_fields.h device_facts.h
          event.h level.h losses.h outbox.h parking.h output.h own_topic.h peer.h queue.h queue_attributes.h queue_command.h queue_fields.h queue_name.h queue_query.h
          read_filter.h records.h router.h run.h session_queues.h slots.h split.h submitter.h topic.h trace.h trie.h trace_notes.h
          trace_marker.h trace_context.h queue_sends.h steer.h steer_fields.h
  DEPS core_base absl::any_invocable absl::inlined_vector absl::flat_hash_map absl::flat_hash_set absl::function_ref absl::hash absl::strings)
