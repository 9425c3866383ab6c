#include "gateway/streams/kafka/groups.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <absl/strings/match.h>

#include "gateway/streams/kafka/lookup.h"

namespace causeway::broker {
namespace {

namespace cg = streaming::group;
using kafka::Error;

// Some clients answer any error of a heartbeat with a rebalance. So a request waits for a leader,
// though not for the 30 s after which they give up.
constexpr MonoMs kGroupPatienceMs = 20'000;
constexpr std::size_t kDescribedBytesMax = 32U << 20;                // of one response
constexpr std::int32_t kGroupOperations = 1 << 3 | 1 << 6 | 1 << 8;  // read, delete, describe

Error group_error(Fault fault, cg::Refusal refusal) {
    return fault == Fault::kNone ? static_cast<Error>(refusal) : Error::kCoordinatorNotAvailable;
}

cg::Identity identity_in(const auto& request) {
    return {request.member_id, request.instance_id.value_or("")};
}

kafka::NullableString instance_of(const cg::Identity& who) {
    return who.instance.empty() ? std::nullopt : kafka::NullableString(who.instance);
}

struct Described {
    kafka::DescribeGroupsResponse response{};
    std::size_t bytes = 0;

    void take(std::size_t place, Fault fault, const cg::Description& found) {
        auto& group = response.groups[place];
        if (fault == Fault::kNotFound) {
            group.state = "Dead";
            return;
        }
        if (fault != Fault::kNone) {
            group.error = Error::kCoordinatorNotAvailable;
            return;
        }
        group.state = cg::name_of(found.phase);
        group.protocol_type = found.protocol_type;
        group.protocol = found.protocol;
        for (const cg::MemberView& member : found.members) {
            group.members.push_back({member.who.member, instance_of(member.who), member.client_id,
                                     "/" + member.host, member.metadata, member.assignment});
            bytes += sizeof(member) + member.who.member.size() + member.client_id.size() +
                     member.metadata.size() + member.assignment.size();
        }
    }
};

}  // namespace

void ask_group(const CallPtr& call, cg::Command command, GroupDone done) {
    if (!call->may(Right::kUseGroup, command.group)) {
        done(Error::kGroupAuthorizationFailed, {});
        return;
    }
    partitions::Groups& groups = call->streams().groups;
    const bool polls = std::holds_alternative<cg::Join>(command.what) ||
                       std::holds_alternative<cg::Sync>(command.what);
    if (std::holds_alternative<cg::Erase>(command.what) &&
        !call->note_administered(command.group)) {
        return;
    }
    if (std::holds_alternative<cg::Join>(command.what) ||
        std::holds_alternative<cg::Commit>(command.what)) {
        command.holder = call->owner();
    }
    const std::uint64_t id = groups.call(
        std::move(command),
        [call, told = std::move(done)](Fault fault, const cg::Answer& answer) mutable {
            if (fault == Fault::kUnknown) {
                call->abandon();
            } else {
                told(group_error(fault, answer.refusal), answer);
            }
        },
        kGroupPatienceMs);
    call->on_gone([&groups, id] { groups.cancel(id); }, polls);
}

void serve(const CallPtr& call, const kafka::FindCoordinatorRequest& request) {
    kafka::FindCoordinatorResponse response{Error::kCoordinatorNotAvailable};
    if (request.key_type == 1) {
        response = {Error::kTransactionalIdAuthorizationFailed,
                    "Causeway has no transactions: remove transactional.id"};
    } else if (request.key_type != 0) {
        response = {Error::kInvalidRequest, "only consumer groups have a coordinator"};
    } else if (!call->may(Right::kUseGroup, request.key)) {
        response = {Error::kGroupAuthorizationFailed,
                    "the token may not use this group: make one with --group"};
    } else {
        const std::int32_t hint = call->cluster().hint(call->streams().sets.home(request.key));
        for (const kafka::Node& node : call->cluster().brokers()) {
            if (node.id == hint) {
                response = {.node = node};
            }
        }
    }
    call->answer(response);
}

void serve(const CallPtr& call, const kafka::JoinGroupRequest& request) {
    const std::int32_t rebalance_ms = request.rebalance_timeout_ms < 0
                                          ? request.session_timeout_ms
                                          : request.rebalance_timeout_ms;
    cg::Join join{
        identity_in(request),
        request.protocol_type,
        {call->client_id(), call->host(), static_cast<std::uint32_t>(request.session_timeout_ms),
         static_cast<std::uint32_t>(rebalance_ms)},
        call->version() >= 4};
    for (const auto& protocol : request.protocols) {
        join.profile.protocols.push_back({protocol.name, protocol.metadata});
    }
    ask_group(call, {request.group, std::move(join)},
              [call, asked = request.member_id](Error error, const cg::Answer& answer) {
                  kafka::JoinGroupResponse response{
                      error, static_cast<std::int32_t>(answer.generation), answer.protocol,
                      answer.leader, answer.member.empty() ? asked : answer.member};
                  for (const cg::MemberView& member : answer.members) {
                      response.members.push_back(
                          {member.who.member, instance_of(member.who), member.metadata});
                  }
                  call->answer(response);
              });
}

void serve(const CallPtr& call, const kafka::SyncGroupRequest& request) {
    cg::Sync sync{identity_in(request), static_cast<std::uint32_t>(request.generation)};
    for (const auto& share : request.assignments) {
        sync.shares.push_back({share.member_id, share.assignment});
    }
    ask_group(call, {request.group, std::move(sync)},
              [call](Error error, const cg::Answer& answer) {
                  call->answer(kafka::SyncGroupResponse{error, answer.assignment});
              });
}

void serve(const CallPtr& call, const kafka::HeartbeatRequest& request) {
    cg::Heartbeat heartbeat{identity_in(request), static_cast<std::uint32_t>(request.generation)};
    ask_group(call, {request.group, std::move(heartbeat)}, [call](Error error, const cg::Answer&) {
        call->answer(kafka::HeartbeatResponse{error});
    });
}

void serve(const CallPtr& call, const kafka::LeaveGroupRequest& request) {
    cg::Leave leave;
    if (call->version() < 3) {
        leave.members.push_back({request.member_id});
    }
    for (const auto& member : request.members) {
        leave.members.push_back(identity_in(member));
    }
    ask_group(
        call, {request.group, std::move(leave)},
        [call, members = request.members](Error error, const cg::Answer& answer) {
            kafka::LeaveGroupResponse response{error};
            for (std::size_t i = 0; i < answer.left.size(); ++i) {
                const auto own = static_cast<Error>(answer.left[i]);
                if (i < members.size()) {
                    response.members.push_back({members[i].member_id, members[i].instance_id, own});
                } else {
                    response.error = own;
                }
            }
            call->answer(response);
        });
}

void serve(const CallPtr& call, const kafka::DescribeGroupsRequest& request) {
    const auto all = std::make_shared<Described>();
    for (const std::string& name : request.groups) {
        all->response.groups.push_back({.group = name});
    }
    const auto describe = [call, all, with = request.with_operations](std::size_t place,
                                                                      Next next) {
        auto& group = all->response.groups[place];
        if (!call->may(Right::kUseGroup, group.group)) {
            group.error = Error::kGroupAuthorizationFailed;
            next();
        } else if (all->bytes >= kDescribedBytesMax) {
            group.error = Error::kCoordinatorLoadInProgress;  // clients ask again for these
            next();
        } else {
            group.operations = with ? kGroupOperations : kafka::kOperationsOmitted;
            call->streams().groups.describe(
                group.group, false,
                [all, place, then = std::move(next)](Fault fault, const auto& found) mutable {
                    all->take(place, fault, found);
                    then();
                });
        }
    };
    for_each_place(call, request.groups.size(), describe,
                   [call, all] { call->answer(all->response); });
}

// Clients ask every broker, so each lists only the groups whose hint it is.
void serve(const CallPtr& call, const kafka::ListGroupsRequest& request) {
    call->streams().groups.list(
        false, [call, states = request.states](const partitions::GroupList& list) {
            if (call->gone()) {
                return;
            }
            const Cluster& cluster = call->cluster();
            const auto is_own = [&](GroupId set) { return cluster.hint(set) == cluster.self(); };
            kafka::ListGroupsResponse response;
            if (std::ranges::any_of(list.missing, is_own)) {
                response.error = Error::kCoordinatorLoadInProgress;
            }
            for (const cg::Description& group : list.groups) {
                const std::string state(cg::name_of(group.phase));
                const bool wanted =
                    states.empty() || std::ranges::any_of(states, [&](const auto& one) {
                        return absl::EqualsIgnoreCase(one, state);
                    });
                if (wanted && is_own(call->streams().sets.home(group.name)) &&
                    call->may(Right::kUseGroup, group.name)) {
                    response.groups.push_back({group.name, group.protocol_type, state});
                }
            }
            call->answer(response);
        });
}

void serve(const CallPtr& call, const kafka::DeleteGroupsRequest& request) {
    const auto response = std::make_shared<kafka::DeleteGroupsResponse>();
    for (const std::string& name : request.groups) {
        response->groups.push_back({name, Error::kGroupAuthorizationFailed});
    }
    const auto erase = [call, response](std::size_t place, Next next) {
        const std::string& name = response->groups[place].group;
        if (!call->may(Right::kUseGroup, name)) {
            next();
            return;
        }
        auto done = [call, response, place, then = std::move(next)](
                        Fault fault, const cg::Answer& answer) mutable {
            if (fault == Fault::kUnknown) {
                call->abandon();
                return;
            }
            response->groups[place].error = group_error(fault, answer.refusal);
            then();
        };
        if (!call->note_administered(name)) {
            return;
        }
        call->streams().groups.call({name, cg::Erase{}}, std::move(done));
    };
    for_each_place(call, request.groups.size(), erase,
                   [call, response] { call->answer(*response); });
}

}  // namespace causeway::broker
