// What the nodes of one simulated campus need from the run, and what they tell it.
#pragma once

#include <vector>

#include "cluster/campus/ports.h"
#include "test/sim/kv/memory_kv.h"

namespace causeway::sim {

class CampusEnd {
public:
    virtual ~CampusEnd() = default;
    [[nodiscard]] virtual const campus::Options& options() const = 0;
    // The log is kept for the other campus even beyond its limit. A drawn one may be too short for
    // any copy.
    [[nodiscard]] virtual bool has_room() const = 0;
    // `answered` is called once, outside of any node.
    virtual void call_other_campus(const campus::Request& request,
                                   campus::AnswerCallback answered) = 0;

    // Some replica knows that. It is told before the entries have any effect.
    virtual void committed(GroupId set, Index index) = 0;
    // `serving`: that replica's outputs reach clients and other sets.
    virtual void applying(GroupId set, const std::vector<raft::Entry>& entries, bool serving) = 0;
    // The first table of a set that the cluster was not founded with.
    virtual void founded(GroupId set, const MemoryKv& kv) = 0;
};

}  // namespace causeway::sim
