// The requests of consumer groups. Any gateway answers for any group. The loop's thread only.
#pragma once

#include "core/kafka/group_fields.h"
#include "gateway/streams/kafka/call.h"

namespace causeway::broker {

void serve(const CallPtr& call, const kafka::FindCoordinatorRequest& request);
void serve(const CallPtr& call, const kafka::JoinGroupRequest& request);
void serve(const CallPtr& call, const kafka::SyncGroupRequest& request);
void serve(const CallPtr& call, const kafka::HeartbeatRequest& request);
void serve(const CallPtr& call, const kafka::LeaveGroupRequest& request);
void serve(const CallPtr& call, const kafka::DescribeGroupsRequest& request);
void serve(const CallPtr& call, const kafka::ListGroupsRequest& request);
void serve(const CallPtr& call, const kafka::DeleteGroupsRequest& request);

// The requests about offsets are served in group_offsets.cc.
void serve(const CallPtr& call, const kafka::OffsetCommitRequest& request);
void serve(const CallPtr& call, const kafka::OffsetFetchRequest& request);
void serve(const CallPtr& call, const kafka::OffsetDeleteRequest& request);

// Effect: the group's set applies the command, if the client may use that group. `done` is called
// at once or later, unless the call is gone by then or is abandoned for an unknown outcome. A call
// has only one such command in flight.
using GroupDone = absl::AnyInvocable<void(kafka::Error, const streaming::group::Answer&)>;
void ask_group(const CallPtr& call, streaming::group::Command command, GroupDone done);

}  // namespace causeway::broker
