#include "core/state/unlogged.h"

#include <optional>
#include <string>

#include "core/base/seeded_bug.h"
#include "core/state/table/steps.h"

namespace causeway::state {

// Between sets, `at_home` says that the receiver owns a spread prefix and must pass the publish on.
void UnloggedPublisher::publish(const Publish& command, bool from_peer) {
    Outgoing message = qos0_message_of(command, context_.now());
    steps::trace_step(context_, command.body, steps::Kind::kApplied, {},
                      "at QoS 0, without the log");
    if (from_peer && !command.qos0.groups.empty()) {
        deliver_to_shared_subscriptions(command, message);
        return;
    }
    if (from_peer && !command.at_home) {
        fanout_.deliver_unlogged_locally(message);
        return;
    }
    // The publish is dropped, as later ones may have reached the other half of a split already.
    if (from_peer ? !context_.layout.owns(command.topic) : context_.is_ghost(command.key())) {
        ++context_.out->unlogged_dropped;
        return;
    }
    message.groups_served = from_peer;
    const bool at_home = command.at_home && !context_.layout.owns(command.topic);
    const Fanout::InterestedRemoteSets elsewhere = fanout_.deliver_unlogged(message, at_home);
    if (elsewhere.sets.empty() && elsewhere.groups.empty()) {
        return;
    }
    Publish stripped_publish = command;
    stripped_publish.outputs = {};
    stripped_publish.rule_version = 0;
    stripped_publish.username = {};
    stripped_publish.peer_host = {};
    stripped_publish.device = {};
    stripped_publish.at_home = at_home;
    forward_to_sets(stripped_publish, elsewhere.sets);
    stripped_publish.at_home = false;
    for (const auto& [set, filters] : elsewhere.groups) {
        stripped_publish.qos0.groups = filters;
        forward_to_sets(stripped_publish, {set});
    }
}

void UnloggedPublisher::deliver_to_shared_subscriptions(const Publish& command,
                                                        const Outgoing& message) {
    for (ByteReader in(command.qos0.groups); !in.at_end();) {
        std::string_view filter = in.string();
        std::string passed;
        if (filter.starts_with('\0')) {
            passed = filter.substr(1);
            filter = in.string();
        }
        if (const auto next =
                shared_subscriptions_.deliver_unlogged_to_group(filter, message, passed)) {
            std::string groups;
            ByteWriter(groups).string('\0' + passed);
            ByteWriter(groups).string(filter);
            Publish onward = command;
            onward.qos0.groups = groups;
            forward_to_sets(onward, {*next});
        }
    }
}

// Sets for which the publish need not wait behind a peer item share one frame.
void UnloggedPublisher::forward_to_sets(const Publish& stripped_publish,
                                        const std::vector<GroupId>& sets) {
    std::vector<UnloggedPeers>& all = context_.out->unlogged_peers;
    std::optional<std::size_t> unplaced;
    for (const GroupId set : sets) {
        steps::trace_forwarded(context_, stripped_publish.body, set);
        CommandHeader place;
        place.seq = CAUSEWAY_BUG(kCopyPassesStream)
                        ? 0
                        : peer_channels_.place_qos0(set, stripped_publish.client_id,
                                                    stripped_publish.topic);
        if (place.seq == 0 && unplaced) {
            all[*unplaced].sets.push_back(set);
            continue;
        }
        unplaced = place.seq == 0 ? std::optional(all.size()) : unplaced;
        all.emplace_back().sets.push_back(set);
        encode(place, stripped_publish, all.back().frame);
    }
}

}  // namespace causeway::state
