// What a Machine is made of, each part with its table. Internal to core/state.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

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
#include "core/state/steering.h"
#include "core/state/table/interests.h"
#include "core/state/table/peers.h"
#include "core/state/table/streams.h"
#include "core/state/table/work.h"

namespace causeway::state {

// What a command channel remembers of the result of a command.
[[nodiscard]] ResultCode kept_code(const Context& context, CommandKind kind, ResultCode code);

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
    Steering steering{context, items, streams, sessions, retained};
    Index applied;
    std::optional<std::string> undone;  // { Undone }, of the entry at hand; nothing: none are noted

    // False: a row is damaged.
    bool load();
    void flush();
    void skip_numbers(std::uint64_t count);
    void apply(const SharedBytes& entry, Outputs& out);
    // Applies an entry of a mirror's own log.
    void follow(const SharedBytes& entry, Outputs& out);
    void apply_command(std::string_view command);
    // False: the bytes are no run, and nothing was done.
    bool apply_run(const CommandHeader& header, ByteReader in);
    CommandResult perform_in_order(const CommandHeader& header, ByteReader& in,
                                   const Stream& stream, std::uint64_t& refused_of);
    ResultCode publish_in_order(const CommandHeader& header, const Publish& publish,
                                const Stream& stream, Publisher::Known& known,
                                std::uint64_t& refused_of);
    CommandResult perform(const CommandHeader& header, ByteReader& in);
    ResultCode perform_session(const CommandHeader& header, ByteReader& in, std::string& detail);
    ResultCode open(const Open& command, const CommandHeader& header, std::string& detail);
    ResultCode subscribe(const Subscribe& command, const CommandHeader& header,
                         std::string& detail);
    ResultCode perform_queue(const CommandHeader& header, ByteReader& in, std::string& detail);
    ResultCode perform_by_key(const CommandHeader& header, ByteReader& in, std::string& detail);
    ResultCode perform_peer(const CommandHeader& header, ByteReader& in, std::string& detail);
    ResultCode hello(const Hello& command, std::string& detail);
    void publish_wills();
    ResultCode set_limits(const StateLimits& limits);
    // A publish outside every command channel: what QoS 0 has logged.
    ResultCode publish_unnumbered(const Publish& publish, StreamId stream);
    void gateway_down(StreamId stream);
    // `item` is the first item of the work list, or its first quiet one.
    std::uint32_t work_slice(WorkItem item, std::uint32_t budget);
    void expire(const Timer& timer, std::uint32_t budget);
    void step(bool quiet);
    // machine_pacing.cc
    ResultCode perform_pacing(const CommandHeader& header, ByteReader& in, std::string& detail);
    // machine_campus.cc
    void take_over(const CampusOrder& promotion);
    bool load_grace();
    void end_grace();
    void note_outcome(const CommandHeader& header, bool performed, ResultCode code,
                      std::string_view detail);

    template <typename Command, typename Perform>
    static ResultCode with(ByteReader& in, Perform perform) {
        Command command;
        return decode(in, command) ? perform(command) : ResultCode::kInvalid;
    }
};

}  // namespace causeway::state
