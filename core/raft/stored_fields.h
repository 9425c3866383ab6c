// The descriptions (core/base/flat.h) of what the log and the store keep for raft:
// docs/formats/wal.md and snapshot.md. For their codecs and test/formats only.
#pragma once

#include <cstdint>

#include "core/base/flat.h"
#include "core/raft/types.h"

namespace causeway::raft {

void fields(auto& a, flat::Is<HardState> auto& v) {
    a.fixed("term", v.term);
    a.fixed("vote (0: none)", v.vote);
    a.fixed("commit", v.commit);
}

void fields(auto& a, flat::Is<Configuration> auto& v) {
    const auto node = [&](auto& id) { a.fixed("node id", id); };
    a.constant("version", std::uint8_t{1});
    a.list("voters", v.voters, kMembersMax, node);
    a.list("learners", v.learners, kMembersMax, node);
    a.check("well formed", [&] { return well_formed(v); });
}

// The origin of the snapshot that a store holds. Frames encode SnapshotMeta differently.
void fields(auto& a, flat::Is<SnapshotMeta> auto& v) {
    a.constant("version", std::uint8_t{1});
    a.fixed("index", v.index);
    a.fixed("term", v.term);
    fields(a, v.configuration);
}

}  // namespace causeway::raft
