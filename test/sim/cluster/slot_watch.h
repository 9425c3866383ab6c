// Watches the entries of one set for what belongs to another: no new command names a client or a
// topic of another set, nothing is delivered to such a client, no publish is taken that an ancestor
// has taken (INV-one-set-acts), and no publish is taken from a connection whose successor was
// opened here or in an ancestor (INV-publisher-fence).
#pragma once

#include <cstdint>
#include <map>
#include <set>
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
    };
    std::vector<Routed> new_commands(const state::Machine& machine, std::string_view entry);
    std::string judge(const Routed& command, state::Outputs& out);

    std::map<std::string, std::uint64_t, std::less<>> newest_epochs_;
    std::set<std::pair<std::uint64_t, std::uint64_t>> taken_;  // epoch and id of the message
    std::map<std::uint64_t, std::string> clients_;             // by epoch
    bool was_covered_ = false;  // A loop sends again what its partner has not answered.
};

}  // namespace causeway::sim
