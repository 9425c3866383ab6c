// What a node knows of its own health and of the cluster's without asking anybody, and what it is
// given to announce. Plain data, for gateway/admin/alarms.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/members/report.h"
#include "cluster/sets/disk_forecast.h"
#include "cluster/sets/timekeeper.h"
#include "core/wal/writer.h"

namespace causeway::node {

struct Vitals {
    struct Member {
        std::string name;
        bool is_reachable = false;  // always true for this node itself
        // The member's clock offset at its last ping, less the ping's delay; nullopt: no ping.
        std::optional<std::int64_t> clock_ahead_ms;
        bool lacks_direct_link = false;
        std::string relay_node_name{};
    };
    struct Group {
        NodeId leader;  // 0: the leader is unknown or unreachable
        std::vector<NodeId> voters;
        // It counts only messages that the set marked as late while led here; nullopt: none.
        std::optional<MonoMs> ms_since_last_late_message{};
    };

    NodeId self;
    std::uint32_t voters_wanted_per_set = 0;
    std::map<NodeId, Member> members;  // this node and its linked peers; none before the founding
    std::map<GroupId, Group> groups;   // the control group and all sets
    std::vector<GroupReport> replicas;
    bool disk_low = false;
    std::uint64_t file_system_bytes = 0;  // 0: not known
    std::uint64_t disk_free_bytes = 0;
    std::uint64_t disk_reserve_bytes = 0;
    BacklogCapacity backlog_capacity;
    wal::WriterStatus wal_status;
    std::vector<TimeWarnings> clock_warnings{};  // the clock problems of the sets that are led here
};

// An alarm's message, as in the command Announce, but with its own copy of the bytes.
struct AlarmAnnouncement {
    std::uint64_t sequence_number = 0;
    bool cleared = false;
    std::string topic;
    std::string body;
};

}  // namespace causeway::node
