// The fence for publishers whose home is another set (INV-publisher-fence): the highest epoch of
// each client that published here lately, so that a stopped gateway that wakes cannot overwrite
// what the client's newer connection published. In memory and in the table; bounded by
// StateLimits::fences_max, the oldest go first. Apply thread only.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>
#include <absl/functional/function_ref.h>

#include "core/state/table/context.h"
#include "core/state/table/rows.h"

namespace causeway::state {

class Fences {
public:
    explicit Fences(Context& context) : context_(context) {}
    bool load();
    // Effect: false when a higher epoch of the client published in the last 30 s; else notes it.
    bool admit(std::string_view client_id, std::uint64_t epoch);
    // The same for what a partner has held, which forgets nothing for age.
    bool admit_held(std::string_view client_id, std::uint64_t epoch);
    // Of the newest that was forgotten for age, from level 12 on; 0: none was.
    [[nodiscard]] SetMs forgotten_at() const { return forgotten_at_; }
    // Effect: nothing is forgotten for age before this leader has led for 8 s from the next admit()
    // on: the set's time may have leapt, while a gateway that stood still had not been declared
    // dead.
    void new_leader();
    // Effect: forgets the clients for which `is_erased` holds, and all that are old enough, since
    // an erased device may have chosen any client id.
    void forget(absl::FunctionRef<bool(std::string_view client_id)> is_erased);
    [[nodiscard]] std::size_t size() const { return by_client_.size(); }

private:
    using Fence = PublisherFenceRow;
    void note(std::string_view client_id, std::uint64_t epoch);
    void forget_oldest();
    void forget_old(std::size_t count_max);
    void keep_leader();

    Context& context_;
    absl::btree_map<std::string, Fence, std::less<>> by_client_;
    absl::btree_set<std::pair<SetMs, std::string>> by_time_;
    SetMs led_since_ = 0;  // 0: no publish since the leader is new
    SetMs forgotten_at_ = 0;
};

}  // namespace causeway::state
