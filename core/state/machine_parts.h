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

// Returns the result code that a command channel stores for a command, to answer a repeat.
[[nodiscard]] ResultCode stored_result_code(const Context& context, CommandKind kind,
                                            ResultCode code);

// Large because it is the one place where all parts of the state are wired together.
struct Machine::Parts {
    explicit Parts(Kv& kv)
        : context{kv, {}, nullptr, nullptr, false, false, {}, {}},
          items(context),
          queues(context, items),
          streams(context),
          work(context),
          peers(context, items),
          queue_service(context, items, queues, peers),
          interests(context, peers),
          fences(context),
          refusals(context),
          sessions(context, {items, queues, streams, work, peers, interests}),
          retained(context),
          replays(context,
                  {sessions.table, work, peers, retained, sessions.store, sessions.inboxes}),
          records(context),
          keys(context, queues, peers),
          publisher(context, {queues, peers, fences, retained, sessions.table, sessions.incoming,
                              sessions.sharing, sessions.fanout, keys, stream_service, covering,
                              shadows, shortages}),
          exchange(context,
                   {peers, work, publisher, sessions, queue_service, keys, replays, stream_service,
                    queues, splitting, split_observer, hand_back, shadows, shortages, spreading}) {}

    Context context;
    Items items;
    Queues queues;
    Streams streams;
    WorkList work;
    Peers peers;
    QueueService queue_service;
    Interests interests;
    Fences fences;
    RefusedPublishes refusals;
    SessionParts sessions;
    Retained retained;
    Replays replays;
    Records records;
    KeyedState keys;
    StreamService stream_service{context, peers};
    Covering covering{context, peers};
    ShadowService shadows{context, {items, queues, peers, retained, sessions}};
    Shortages shortages{
        context,
        {peers, queues, stream_service, sessions.table, sessions.store, sessions.overflow,
         sessions.users, sessions.groups, sessions.fanout, retained}};
    Publisher publisher;
    Spreading spreading{context, {streams, peers, queues, sessions, refusals, stream_service}};
    HandBack hand_back{context,
                       {peers, covering, publisher, queue_service, sessions.table, fences, retained,
                        spreading, refusals}};
    Splitting splitting{context,
                        {streams, work, peers, interests, sessions, queues, queue_service, keys,
                         stream_service, retained, records, shadows}};
    SplitObserver split_observer{context, {work, peers, interests, sessions, stream_service}};
    Exchange exchange;
    AdminCommands admin_commands{context, items, streams, sessions, retained};
    Index applied;
    std::optional<std::string>
        unapplied_notes;  // { UnappliedCommand }, of the entry at hand; nothing: none are noted

    // Returns false if a row is damaged.
    bool load();
    void flush();
    void skip_numbers(std::uint64_t count);
    void apply(const SharedBytes& entry, Outputs& out);
    void apply_mirror_entry(const SharedBytes& entry, Outputs& out);
    void apply_command(std::string_view command);
    // Applies a batch of publishes. Returns false, and does nothing, if the bytes are not one.
    bool apply_run(const CommandHeader& header, ByteReader in);
    CommandResult apply_in_order(const CommandHeader& header, ByteReader& in, const Stream& stream,
                                 std::uint64_t& refused_of);
    ResultCode publish_in_order(const CommandHeader& header, const Publish& publish,
                                const Stream& stream, Publisher::Known& known,
                                std::uint64_t& refused_of);
    CommandResult dispatch_command(const CommandHeader& header, ByteReader& in);
    ResultCode apply_session_command(const CommandHeader& header, ByteReader& in,
                                     std::string& detail);
    ResultCode open(const Open& command, const CommandHeader& header, std::string& detail);
    ResultCode subscribe(const Subscribe& command, const CommandHeader& header,
                         std::string& detail);
    ResultCode apply_queue_command(const CommandHeader& header, ByteReader& in,
                                   std::string& detail);
    ResultCode apply_keyed_command(const CommandHeader& header, ByteReader& in,
                                   std::string& detail);
    ResultCode apply_peer_command(const CommandHeader& header, ByteReader& in, std::string& detail);
    ResultCode open_command_channel(const Hello& command, std::string& detail);
    void publish_wills();
    ResultCode set_limits(const StateLimits& limits);
    // Applies a publish without a sequence number, which is the logged part of a QoS 0 publish.
    ResultCode publish_unnumbered(const Publish& publish, StreamId stream);
    void gateway_down(StreamId stream);
    // Does a slice of `item`, which is first in the work list or first among its quiet items.
    std::uint32_t work_slice(WorkItem item, std::uint32_t budget);
    void fire_timer(const Timer& timer, std::uint32_t budget);
    void step(bool quiet);
    // The next function is defined in machine_pacing.cc.
    ResultCode apply_pacing_command(const CommandHeader& header, ByteReader& in,
                                    std::string& detail);
    // The next four functions are defined in machine_campus.cc.
    void finish_promotion(const CampusOrder& promotion);
    bool load_grace();
    void end_grace();
    void note_if_unapplied(const CommandHeader& header, bool performed, ResultCode code,
                           std::string_view detail);

    template <typename Command, typename Apply>
    static ResultCode decoded(ByteReader& in, Apply apply_decoded) {
        Command command;
        return decode(in, command) ? apply_decoded(command) : ResultCode::kInvalid;
    }
};

}  // namespace causeway::state
