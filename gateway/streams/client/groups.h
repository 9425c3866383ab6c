// The consumer groups of all sets as one. SetClient has the rules for callbacks.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/streaming/group.h"
#include "gateway/calls/notifications.h"
#include "gateway/streams/client/calls.h"

namespace causeway::partitions {

namespace group = streaming::group;

struct GroupList {
    std::vector<group::Description> groups{};  // by name, without their members
    std::vector<GroupId> missing{};            // sets that did not answer
};

class Groups {
public:
    // The fault is kNone or one of a gateway's own. The answer is never pending.
    using Done = absl::AnyInvocable<void(Fault fault, const group::Answer& answer)>;
    using Described = absl::AnyInvocable<void(Fault fault, const group::Description& group)>;
    using Listed = absl::AnyInvocable<void(GroupList list)>;

    Groups(Calls& calls, Notifications& news) : calls_(calls), news_(news) {}

    // Effect: the group's set applies the command. A Join or Sync waits for the other members, and
    // keeps its own member alive meanwhile. A set without a leader is waited for up to
    // `patience_ms`. Returns a number for cancel().
    std::uint64_t call(group::Command command, Done done, MonoMs patience_ms = 0);
    // Effect: nothing more is sent, and `done` is never called.
    void cancel(std::uint64_t call);

    // Describes a group with its members. The fault is kNotFound if there is no such group.
    void describe(std::string_view name, bool with_positions, Described described);
    void list(bool with_positions, Listed listed);

private:
    struct Request {
        group::Command command{};
        Done done{};
        MonoMs patience_ms = 0;
        MonoMs answered_at = 0;  // before the first answer: when the request began
        bool under_way = false;
        std::uint64_t wait = 0;  // the wait for a notification; 0: one has come
        SetClient::Alarm alarm{};
    };

    void ask(std::uint64_t id);
    void take(std::uint64_t id, Fault fault, std::string_view bytes);
    void finish(std::uint64_t id, Fault fault, const group::Answer& answer);
    void list_from(GroupId set, group::Query query, GroupList found,
                   SetClient::Tell<GroupList> tell);

    Calls& calls_;
    Notifications& news_;
    std::uint64_t last_ = 0;
    std::map<std::uint64_t, Request> requests_;
};

}  // namespace causeway::partitions
