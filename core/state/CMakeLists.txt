causeway_library(core_state
  SOURCES covering.cc hand_back.cc drop_notices.cc due.cc events.cc exchange.cc fanout.cc fences.cc former_owners.cc groups.cc inbox.cc
          inbox_store.cc incoming.cc interests.cc item.cc late_answers.cc layout.cc inbox_survey.cc machine.cc
          machine_parts.h machine_reads.cc peer_wills.cc peers.cc presences.cc publish.cc outboxes.cc queues.cc queues_split.cc records.cc replays.cc request_copies.cc retained.cc rows.cc
          session_table.cc sessions.cc share.cc shortages.cc snapshot.cc streams.cc subscribe.cc subscription_index.cc wills.cc
          splitting.cc standby.cc machine_campus.cc witness.cc work.cc refused_publishes.cc reconcile.cc broken_split.cc
          keyed_state.cc machine_publishes.cc steering.cc steering_reads.cc users.cc narrowed_index.cc
          queue/blocks.cc queue/consuming.cc queue/definitions.cc queue/jobs.cc queue/lanes.cc
          queue/messages.cc queue/model.cc queue/parking.cc queue/parts.cc queue/reads.cc queue/recollections.cc queue/survey.cc
          queue/sending.cc queue/service.cc queue/topics.cc queue/transactions.cc queue/trash.cc steps.cc
          queue/steps.cc
          partition/cursors.cc partition/decisions.cc partition/definitions.cc partition/intake.cc partition/leaps.cc partition/model.cc
          partition/partitions.cc partition/producers.cc partition/reads.cc partition/service.cc
          partition/consumer_groups.cc partition/membership.cc
          shadow/calls.cc shadow/jobs.cc shadow/service.cc shadow/shadows.cc shadow/stages.cc shadow/table.cc shadow/voice.cc
  HEADERS covering.h hand_back.h chunk_fields.h context.h drop_notices.h due.h events.h exchange.h fanout.h fences.h former_owners.h
          groups.h inbox.h inbox_store.h incoming.h interests.h item.h kv.h late_answers.h layout.h inbox_survey.h
          machine.h needs.h outgoing.h peer_wills.h peers.h presences.h publish.h outboxes.h queues.h recipient.h records.h replays.h request_copies.h retained.h row_fields.h rows.h
          session.h session_parts.h session_table.h sessions.h share.h shortage_rows.h shortages.h snapshot.h streams.h subscribe.h
          subscription_index.h tables.h wills.h work.h refused_publishes.h reconcile.h broken_split.h
          campus_rows.h split_row.h splitting.h standby.h witness.h ghost_rows.h keyed_rows.h keyed_state.h session_lists.h steering.h users.h
          cost.h disk_use.h narrowed_index.h wide_filters.h
          queue/blocks.h queue/consuming.h queue/definitions.h queue/jobs.h queue/lanes.h
          queue/messages.h queue/model.h queue/parking.h queue/parts.h queue/reads.h queue/recollections.h queue/survey.h queue_survey.h
          queue/sending.h queue/service.h queue/topics.h queue/transactions.h queue/trash.h queue/fields.h
          push_window.h steps.h queue/steps.h read_plan.h read_sizes.h row_codec.h partition/fields.h
          partition/cursors.h partition/decisions.h partition/definitions.h partition/intake.h partition/leaps.h partition/model.h
          partition/partitions.h partition/producers.h partition/reads.h partition/service.h
          partition/consumer_groups.h partition/group_fields.h partition/membership.h
          shadow/calls.h shadow/jobs.h shadow/service.h shadow/shadows.h shadow/stages.h shadow/table.h shadow/voice.h
  DEPS core_base core_keyed core_message core_shadow core_streaming absl::btree absl::flat_hash_map absl::inlined_vector absl::function_ref)
# The parts on the way of a message are one compilation, so that calls between them can be inlined. Queues are another,
# streams a third, and shadows a fourth.
get_target_property(sources core_state causeway_sources)
set_source_files_properties(${sources} PROPERTIES UNITY_GROUP messages)
set(queues ${sources})
list(FILTER queues INCLUDE REGEX "/state/queue/")
set_source_files_properties(${queues} PROPERTIES UNITY_GROUP queues)
set(partitions ${sources})
list(FILTER partitions INCLUDE REGEX "/state/partition/")
set_source_files_properties(${partitions} PROPERTIES UNITY_GROUP partitions)
set(shadows ${sources})
list(FILTER shadows INCLUDE REGEX "/state/shadow/")
set_source_files_properties(${shadows} PROPERTIES UNITY_GROUP shadows)
# With sanitizers the first would take nearly two minutes after each change, so it is halved.
if(CAUSEWAY_SANITIZE)
  list(FILTER sources INCLUDE REGEX "/state/[a-m][a-z_]*\\.cc$")
  set_source_files_properties(${sources} PROPERTIES UNITY_GROUP messages_a_to_m)
endif()
set_target_properties(core_state PROPERTIES UNITY_BUILD_MODE GROUP)
