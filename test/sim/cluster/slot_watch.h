// Watches the entries of one set for what belongs to another: no new command names a client or a
// topic of another set, nothing is delivered to such a client, no publish is taken that an ancestor
// has taken (INV-one-set-acts), and no publish is taken from a connection whose successor was
// opened here or in an ancestor (INV-publisher-fence).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/machine.h"

namespace causeway::sim {

class SlotWatch {
public:
    // Effect: the machine applies the entry. Returns what was wrong, or nothing.
    std::string apply(state::Machine& machine, Index index, const SharedBytes& entry);

private:
    struct Routed {
        CommandHeader header{};
        std::string_view client_id{};
        std::string_view key{};   // decides its set
        std::uint64_t epoch = 0;  // of a publish
        std::string_view body{};
        std::uint64_t returns = 0;  // before it
    };
    std::vector<Routed> new_commands(const state::Machine& machine, std::string_view entry);
    std::string judge(const Routed& command, state::Outputs& out);

    std::map<std::string, std::uint64_t, std::less<>> newest_epochs_;
    // By the epoch and the id of a message, the returns before it was taken.
    std::map<std::pair<std::uint64_t, std::uint64_t>, std::uint64_t> taken_;
    std::map<std::uint64_t, std::string> clients_;  // by epoch
    std::uint64_t returns_ = 0;                     // of loops from a partner
};

}  // namespace causeway::sim
