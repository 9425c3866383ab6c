// How a set splits in two (docs/decisions/0051-splits.md): the commands, and what a set says of its
// part in it. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/tagged.h"
#include "core/message/command.h"

namespace causeway {

// The parent's leader proposes these. Each may be repeated, and one that does not fit changes
// nothing. SplitStatus says what came of them.
struct Split {
    enum class Action : std::uint8_t {
        kPrepare = 1,  // keep the log for the child, from here or from `followed` on
        kDivide,       // after this entry the child has the upper half of the slots
        kAbandon,      // unless the set has divided, it never will for this child
    };
    Action action{};
    GroupId parent;
    GroupId child;     // higher than the child of every earlier split
    Index followed{};  // the child has committed the parent's log up to here; 0: not known
};

// In a mirror's log: the next entry of the parent's log. Any other index is ignored.
struct Follow {
    Index index;
    std::string_view entry;  // empty: it had no commands
};

// From a gateway loop to each half, after all its commands that were unanswered at the split.
struct Crossed {};

// A split adds this to the position of every command channel, in both halves, and so does the owner
// that spreads a prefix. So a command that took the old route counts as a repeat, and is not
// applied.
inline constexpr std::uint64_t kSplitLeap = 1U << 24;

enum class SplitStage : std::uint8_t {
    kSettled,   // the set has no part in a split in progress
    kPrepared,  // the parent, before it divides
    kMirror,    // the child, before the parent divides
    kHalf,      // parent or child, until the rows of the other half are erased
    kObserver,  // another set, until it treats the halves as any two sets
};

struct SplitStatus {
    SplitStage stage = SplitStage::kSettled;
    // The last split that the set knows of. It was abandoned if kSettled and not `divided`.
    GroupId parent;
    GroupId child;
    bool divided = false;
    std::uint32_t sets = 1;  // in its layout; every split adds one, so this is the layout's version
    Index followed;          // a mirror: how far it has applied the parent's log
    Index kept_from;         // a parent: its log is not compacted beyond this; 0: it may be
    Index born;              // a child: the entry of its own log with which it ceased to mirror
    friend bool operator==(const SplitStatus&, const SplitStatus&) = default;
};

void encode(const CommandHeader& header, const Split& command, std::string& out);
void encode(const CommandHeader& header, const Follow& command, std::string& out);
void encode(const CommandHeader& header, const Crossed& command, std::string& out);
bool decode(ByteReader& in, Split& out);
bool decode(ByteReader& in, Follow& out);
bool decode(ByteReader& in, Crossed& out);

}  // namespace causeway
