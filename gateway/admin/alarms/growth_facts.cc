#include "gateway/admin/alarms/growth_facts.h"

#include <tuple>
#include <utility>

#include <absl/strings/str_cat.h>

namespace causeway::alarms {

void GrowthFacts::advance(node::GrowthProgress next, MonoMs now) {
    const auto place_of = [](const node::GrowthProgress& at) {
        // In the other stages the figure follows the parent's size, which changes by itself.
        const bool copies =
            at.stage == node::GrowthStage::kFounding || at.stage == node::GrowthStage::kCopying;
        return std::tuple(at.set_count, at.split_child, at.stage,
                          copies ? at.split_copied_bytes : 0);
    };
    if (next.stage == node::GrowthStage::kNone || place_of(next) != place_of(progress)) {
        moved_at = now;
    }
    still_ms = now - moved_at;
    progress = std::move(next);
}

std::string GrowthFacts::metrics() const {
    std::string text;
    const auto gauge = [&](const char* name, const char* help, std::uint64_t value) {
        absl::StrAppend(&text, "# HELP ", name, " ", help, "\n# TYPE ", name, " gauge\n");
        if (progress.set_count != 0) {
            absl::StrAppend(&text, name, " ", value, "\n");
        }
    };
    gauge("causeway_growth_sets", "Sets that own slots", progress.set_count);
    gauge("causeway_growth_target_sets", "Sets that are wanted", progress.target_set_count);
    gauge("causeway_growth_left_bytes", "Bytes that splits have yet to copy",
          progress.bytes_left_to_copy);
    gauge("causeway_growth_failed_tries", "Splits that were given up in a row", failed_tries);
    return text;
}

}  // namespace causeway::alarms
