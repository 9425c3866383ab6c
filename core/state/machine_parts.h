// Wires together the parts of a Machine, each of which owns its rows. Internal to core/state.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/admin_commands.h"
#include "core/state/exchange.h"
#include "core/state/fences.h"
#include "core/state/keyed_state.h"
#include "core/state/machine.h"
#include "core/state/publish.h"
#include "core/state/queue/service.h"
#include "core/state/records.h"
#include "core/state/refused_publishes.h"
#include "core/state/session/replays.h"
#include "core/state/session/retained.h"
#include "core/state/session/session_parts.h"
#include "core/state/table/interests.h"
#include "core/state/table/peers.h"
#include "core/state/table/streams.h"
#include "core/state/table/work.h"

namespace causeway::state {

// A step does so many units of long work.
inline constexpr std::uint32_t kStepBudget = 256;

// Returns the result code that a command channel stores for a command, to answer a repeat.
[[nodiscard]] ResultCode result_code_kept_for_retries(const Context& context, CommandKind kind,
                                                      ResultCode code);

// Large because it is the one place where all parts of the state are wired together.
struct Machine::Parts {
    explicit Parts(Kv& kv)
        : context{kv, {}, nullptr, nullptr, false, false, {}, {}},
          items(context),
          queues(context, items),
          command_channels(context),
          work_list(context),
          peer_channels(context, items),
          queue_service(context, items, queues, peer_channels),
          announced_filters(context, peer_channels),
          publisher_fences(context),
          refused_publishes(context),
          sessions(context,
                   {items, queues, command_channels, work_list, peer_channels, announced_filters}),
          retained(context),
          retained_replays(context, {sessions.table, work_list, peer_channels, retained,
                                     sessions.inbox_store, sessions.inboxes}),
          device_records(context),
          keyed_state(context, queues, peer_channels),
          publisher(context, {queues, peer_channels, publisher_fences, retained, sessions.table,
                              sessions.incoming_qos2_ids, sessions.fanout, keyed_state,
                              stream_service, handoff_holder, shadows, shortages}),
          peer_item_receiver(
              context, {peer_channels, work_list, publisher, sessions, queue_service, keyed_state,
                        retained_replays, stream_service, queues, splitting, split_observer,
                        handoff_receiver, shadows, shortages, spreading}) {}

    Context context;
    Items items;
    Queues queues;
    Streams command_channels;
    WorkList work_list;
    Peers peer_channels;
    QueueService queue_service;
    Interests announced_filters;
    Fences publisher_fences;
    RefusedPublishes refused_publishes;
    SessionParts sessions;
    Retained retained;
    RetainedReplays retained_replays;
    Records device_records;
    KeyedState keyed_state;
    StreamService stream_service{context, peer_channels};
    HintedHandoffHolder handoff_holder{context, peer_channels};
    ShadowService shadows{context, {items, queues, peer_channels, retained, sessions}};
    Shortages shortages{context,
                        {peer_channels, queues, stream_service, sessions.table,
                         sessions.inbox_store, sessions.inbox_overflow, sessions.users,
                         sessions.subscription_groups, sessions.fanout, retained}};
    Publisher publisher;
    PrefixSpreading spreading{
        context,
        {command_channels, peer_channels, queues, sessions, refused_publishes, stream_service}};
    HintedHandoffReceiver handoff_receiver{
        context,
        {peer_channels, handoff_holder, publisher, queue_service, sessions.table, publisher_fences,
         retained, spreading, refused_publishes}};
    Splitting splitting{
        context,
        {command_channels, work_list, peer_channels, announced_filters, sessions, queues,
         queue_service, keyed_state, stream_service, retained, device_records, shadows}};
    SplitObserver split_observer{
        context, {work_list, peer_channels, announced_filters, sessions, stream_service}};
    Exchange peer_item_receiver;
    AdminCommands admin_commands{context, items, command_channels, sessions, retained};
    Index applied_index;
    // This lists the commands that the current entry refused, so that an export to another campus
    // can leave them out. It is nullopt while no such list is kept.
    std::optional<std::string> encoded_refusals_of_entry;

    // Returns false if a row is damaged.
    bool load();
    void flush();
    void skip_ids_after_restore(std::uint64_t count);
    void apply(const SharedBytes& entry, Outputs& out);
    void apply_parent_entry_in_mirror(const SharedBytes& entry, Outputs& out);
    void apply_command(std::string_view command);
    // Applies a batch of publishes. Returns false, and does nothing, if the bytes are not one.
    bool apply_publish_batch(const CommandHeader& header, ByteReader in);
    CommandResult apply_keeping_refusal_order(const CommandHeader& header, ByteReader& in,
                                              const Stream& stream,
                                              std::uint64_t& refused_publisher);
    ResultCode publish_keeping_refusal_order(const CommandHeader& header, const Publish& publish,
                                             const Stream& stream, Publisher::Known& known,
                                             std::uint64_t& refused_publisher);
    CommandResult dispatch_command(const CommandHeader& header, ByteReader& in);
    ResultCode apply_session_command(const CommandHeader& header, ByteReader& in,
                                     std::string& detail);
    ResultCode apply_open(const Open& command, const CommandHeader& header, std::string& detail);
    ResultCode apply_subscribe(const Subscribe& command, const CommandHeader& header,
                               std::string& detail);
    ResultCode apply_queue_command(const CommandHeader& header, ByteReader& in,
                                   std::string& detail);
    ResultCode apply_rule_state_command(const CommandHeader& header, ByteReader& in,
                                        std::string& detail);
    ResultCode apply_peer_command(const CommandHeader& header, ByteReader& in, std::string& detail);
    ResultCode open_command_channel(const Hello& command, std::string& detail);
    void publish_pending_wills();
    ResultCode set_limits(const StateLimits& limits);
    // Applies a publish without a sequence number, which is the logged part of a QoS 0 publish.
    ResultCode apply_logged_part_of_qos0_publish(const Publish& publish, StreamId stream);
    void on_gateway_down(StreamId stream);
    // Does a slice of `item`, the oldest in the work list, or the oldest of those that send
    // gateways nothing.
    std::uint32_t run_work_slice(WorkItem item, std::uint32_t budget);
    void fire_timer(const Timer& timer, std::uint32_t budget);
    void step(bool quiet);
    // The next function is defined in machine_pacing.cc.
    ResultCode apply_delivery_pacing_command(const CommandHeader& header, ByteReader& in,
                                             std::string& detail);
    // The next four functions are defined in machine_campus.cc.
    void finish_promotion(const CampusOrder& promotion);
    bool load_session_grace_after_promotion();
    void end_session_grace_if_due();
    void note_if_command_refused(const CommandHeader& header, bool performed, ResultCode code,
                                 std::string_view detail);

    template <typename Command, typename Apply>
    static ResultCode decode_and_apply(ByteReader& in, Apply apply_decoded) {
        Command command;
        return decode(in, command) ? apply_decoded(command) : ResultCode::kInvalid;
    }
};

}  // namespace causeway::state
