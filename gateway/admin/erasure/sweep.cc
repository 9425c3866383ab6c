#include "gateway/admin/erasure/sweep.h"

#include <memory>
#include <utility>
#include <variant>

namespace causeway::erasure {
namespace {

struct SweepOfSet {
    SetClient& sets;
    GroupId set;
    EraseDevices command;
    Removed& removed;
    SetClient::Tell<std::monostate> tell;
    int failures = 0;
};

void erase_next_slice(const std::shared_ptr<SweepOfSet>& sweep) {
    // So an election in the middle of a sweep does not end it.
    static constexpr int kFailuresMax = 5;
    static constexpr MonoMs kRetryMs = 1'000;
    static constexpr MonoMs kPurgeMs = 20;
    std::string bytes;
    encode(CommandHeader{}, sweep->command, bytes);
    sweep->sets.call(sweep->set, std::move(bytes), [sweep](const CallResult& result) {
        const auto again = [sweep] { erase_next_slice(sweep); };
        ErasedSlice slice;
        if (result.code != ResultCode::kOk || !decode(result.detail, slice)) {
            if (++sweep->failures == kFailuresMax) {
                sweep->tell(tl::unexpected(CallError::kUnavailable));
            } else {
                sweep->sets.after(kRetryMs, again);
            }
            return;
        }
        Removed& removed = sweep->removed;
        removed.sessions += slice.sessions;
        removed.retained += slice.retained;
        removed.rule_keys += slice.rule_keys;
        removed.job_rows += slice.job_rows;
        removed.rules_left.insert(slice.rules_left.begin(), slice.rules_left.end());
        const auto stage_before = std::exchange(sweep->command.cursor, slice.cursor).stage;
        if (slice.cursor.stage == ErasureCursor::Stage::kDone) {
            sweep->tell(std::monostate());
        } else if (stage_before == ErasureCursor::Stage::kInboxes) {
            sweep->sets.after(kPurgeMs, again);
        } else {
            again();
        }
    });
}

}  // namespace

void sweep_sets(SetClient& sets, std::vector<ErasedDevice> devices, Removed& removed,
                absl::AnyInvocable<void(const std::vector<GroupId>& missing)> done) {
    sets.ask_all<std::monostate>(
        [&sets, &removed, all = std::move(devices)](GroupId set,
                                                    SetClient::Tell<std::monostate> tell) {
            erase_next_slice(std::make_shared<SweepOfSet>(
                SweepOfSet{sets, set, {all}, removed, std::move(tell)}));
        },
        [told = std::move(done)](const Gathered<std::monostate>& swept) mutable {
            told(swept.missing);
        });
}

}  // namespace causeway::erasure
