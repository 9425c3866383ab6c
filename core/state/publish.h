// A publish inside apply: the fence, the quotas, then everything it does or none of it
// (INV-publisher-fence, INV-all-or-nothing, INV-qos2-once, INV-peer-stream, INV-self-stream). Apply
// thread only.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "core/state/fences.h"
#include "core/state/keyed_state.h"
#include "core/state/partition/service.h"
#include "core/state/session/fanout.h"
#include "core/state/session/incoming.h"
#include "core/state/session/retained.h"
#include "core/state/session/session_table.h"
#include "core/state/session/share.h"
#include "core/state/shadow/service.h"
#include "core/state/shortages.h"
#include "core/state/table/context.h"
#include "core/state/table/hinted_handoff_holder.h"
#include "core/state/table/peers.h"
#include "core/state/table/queues.h"

namespace causeway::state {

class Publisher {
public:
    // The parts it works with.
    struct Uses {
        Queues& queues;
        Peers& peers;
        Fences& fences;
        Retained& retained;
        SessionTable& table;
        IncomingQos2Ids& incoming;
        Fanout& fanout;
        KeyedState& keys;
        StreamService& streams;
        HintedHandoffHolder& covering;
        ShadowService& shadows;
        Shortages& shortages;
    };
    Publisher(Context& context, const Uses& uses)
        : context_(context),
          queues_(uses.queues),
          peers_(uses.peers),
          fences_(uses.fences),
          retained_(uses.retained),
          table_(uses.table),
          incoming_(uses.incoming),
          fanout_(uses.fanout),
          keys_(uses.keys),
          streams_(uses.streams),
          covering_(uses.covering),
          shadows_(uses.shadows),
          shortages_(uses.shortages) {}

    // What one message of a run has found out for the next.
    struct Known {
        bool admitted = false;  // its connection may publish
        std::optional<bool> owns_topic;
    };
    ResultCode publish(const Publish& command, StreamId stream, Known& known);
    // The same for a publish that no connection has sent.
    ResultCode publish_effect(const Publish& command) {
        Known known;
        return publish(command, 0, known);
    }
    // A publish the leader could not take. kOk for one of QoS 2 whose packet id is known: it was
    // accepted when it was sent first, and a refusal would give the id to another message.
    ResultCode refuse(const Refused& command, StreamId stream);
    // Effect: publishes a will, which is an encoded Item. It is never refused.
    void publish_will(std::string record);
    // The rules have seen an item of the set's stream to itself: what they made of it, never
    // refused either.
    ResultCode self_publish(const SelfPublish& command);
    // Neither a full queue nor a full disk refuses it: the alarm may be about just that.
    ResultCode announce(const Announce& command);
    // A publish that another set took for a topic of this one. Never refused.
    void peer_publish(const Outgoing& message, bool retain_only);
    // The same for one that a partner has held, with the outputs that it has left undone.
    void publish_held(const Publish& command);

private:
    // The client is at home in another set.
    bool admits_foreign(const Publish& command);
    struct Origin {
        std::string_view topic;
        std::string_view client_id;
        SetMs expires_at = 0;
        bool checked = false;  // check() has found room for all its outputs
        std::string_view body{};
        SetMs first_at = 0;  // as Publish::first_at
        std::string_view holder{};
    };
    [[nodiscard]] streaming::MqttRecord record_of(const RouteOutput& output,
                                                  const Origin& origin) const;
    static Item item_of(const RouteOutput& output, const Origin& origin);
    // kOk, kQuotaExceeded or kInvalid (bytes that are no outputs). The message, unless it goes to
    // subscribers only, and all outputs must fit together, before anything is done.
    [[nodiscard]] ResultCode check(const Publish& command, const Origin& origin) const;
    // Why it is refused, in words; empty: all fits. Nullopt: its outputs are invalid.
    [[nodiscard]] std::optional<std::string> lack(const Publish& command, const Origin& origin) const;
    // What this set or another is known to have no room for, in words; empty: nothing that the
    // publish needs.
    [[nodiscard]] std::string shortage_for(const Publish& command) const;
    ResultCode publish_logged(const Publish& command, StreamId stream, Known& known);
    // Effect: only the outputs are performed, among them the parking, unless they do not fit.
    ResultCode reject(Publish command, const Origin& origin);
    void note_refusal(std::string_view outputs);
    // As a partner. Effect: sinks and queues without order get their outputs, and the rest is held.
    ResultCode publish_covered(const Publish& command, const Origin& origin);
    // False: nobody was interested. The owner of a spread prefix retains it only with `may_retain`.
    bool deliver(const Outgoing& message, bool at_home, bool may_retain = true);
    // Effect: the publish's sinks are not called until the owner of its prefix says so.
    void hold_sinks(const Publish& command);
    // Nobody was interested in an accepted message.
    void tell_unwanted(const Outgoing& message);
    // False: a copy for subscribers in another set may be dropped.
    [[nodiscard]] bool reaches_all() const;
    // Keeps a retained message, or counts that it did not fit.
    void keep(const Outgoing& message, bool is_sent = false);
    void replay_will_of_level_0(const SharedBytes& record, std::string_view outputs);
    void perform_outputs(std::string_view outputs, const Origin& origin);
    void perform_event_outputs(std::string_view outputs, const Item& item);

    Context& context_;
    Queues& queues_;
    Peers& peers_;
    Fences& fences_;
    Retained& retained_;
    SessionTable& table_;
    IncomingQos2Ids& incoming_;
    Fanout& fanout_;
    KeyedState& keys_;
    StreamService& streams_;
    HintedHandoffHolder& covering_;
    ShadowService& shadows_;
    Shortages& shortages_;
};

}  // namespace causeway::state
