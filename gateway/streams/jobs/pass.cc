#include "gateway/streams/jobs/pass.h"

#include <array>
#include <cstring>

#include <openssl/sha.h>

#include "core/base/seeded_bug.h"

namespace causeway::upkeep {
namespace {

constexpr std::size_t kSwapBytes = 256U << 10;  // A command ends with the batch that reaches it.
constexpr std::size_t kGrownBytesMax = 1U << 20;

std::pair<std::uint64_t, std::uint64_t> digest_of(std::string_view key) {
    std::array<unsigned char, SHA256_DIGEST_LENGTH> bytes{};
    SHA256(reinterpret_cast<const unsigned char*>(key.data()), key.size(), bytes.data());
    std::array<std::uint64_t, 2> words{};
    std::memcpy(words.data(), bytes.data(), sizeof(words));
    return {words[0], words[1]};
}

}  // namespace

bool Pass::pays(std::uint64_t dirty_bytes, const streaming::PartitionStatus& of) {
    return dirty_bytes != 0 && std::max(of.start, of.clean) < of.end &&
           dirty_bytes + of.dirty_bytes >= of.counts.bytes;
}

Pass::Pass(const Plan& plan)
    : plan_(plan),
      next_(std::max(plan.status.start, plan.status.clean)),
      upto_(std::max(plan.end, next_)) {
    change_phase();
}

streaming::Compact Pass::take(const streaming::Fetched& fetched) {
    streaming::Compact command;
    command.partition = plan_.status.id;
    rewritten_.clear();
    rewritten_bytes_ = 0;
    next_ = std::max(next_, fetched.start);
    std::string_view rest = fetched.batches;
    for (std::size_t i = 0; next_ < upto_ && rewritten_bytes_ < kSwapBytes &&
                            command.swaps.size() < streaming::kSwapsMax;
         ++i) {
        const auto head = streaming::head_of(rest);
        if (!head) {
            break;
        }
        const std::string_view batch = rest.substr(0, head->size);
        rest.remove_prefix(batch.size());
        if (phase_ == Phase::kNoting) {
            note(batch, *head, i < fetched.appended_at.size() ? fetched.appended_at[i] : 0);
        } else {
            sweep(batch, *head, command);
        }
        next_ = head->last() + 1;
    }
    change_phase();
    return command;
}

void Pass::change_phase() {
    if (phase_ == Phase::kNoting && next_ >= upto_) {
        const bool sweeps = plan_.tombstones != 0 || upto_ >= plan_.status.end ||
                            ran_out_of_keys() || pays(noted_bytes_, plan_.status) ||
                            (plan_.is_due && noted_bytes_ != 0);
        phase_ = sweeps ? Phase::kSweeping : Phase::kTooEarly;
        next_ = plan_.status.start;
    }
    if (phase_ == Phase::kSweeping && next_ >= upto_) {
        phase_ = Phase::kDone;
    }
}

void Pass::note(std::string_view batch, const streaming::BatchHead& head, SetMs appended_at) {
    if (appended_at > plan_.appended_by) {
        upto_ = next_;
        return;
    }
    // The sweep deals with a batch that cannot be read.
    (void)streaming::read_records(batch, [&](const streaming::BatchRecord& record) {
        if (record.key && record.offset >= next_ && record.offset < upto_) {
            const Digest key = digest_of(*record.key);
            if (newest_.size() < plan_.keys_max || newest_.contains(key)) {
                newest_[key] = record.offset;
            } else {
                upto_ = record.offset;
            }
        }
        return record.offset < upto_;
    });
    noted_bytes_ += head.last() < upto_ ? batch.size() : 0;
}

bool Pass::keeps(const streaming::BatchRecord& record) {
    if (!record.key || record.offset >= upto_) {
        return true;
    }
    const auto newest = newest_.find(digest_of(*record.key));
    if (newest != newest_.end() &&
        (record.offset < newest->second || CAUSEWAY_BUG(kCompactsNewest))) {
        return false;
    }
    if (!record.value && record.offset < std::min(plan_.tombstones, stuck_at_)) {
        // The last record stays, since some consumers wait for a record at the end of a partition.
        return record.offset + 1 == plan_.status.end;
    }
    has_tombstones_ = has_tombstones_ || !record.value;
    return true;
}

void Pass::sweep(std::string_view batch, const streaming::BatchHead& head,
                 streaming::Compact& out) {
    std::uint32_t kept = 0;
    auto filtered = streaming::filter_batch(batch, [&](const streaming::BatchRecord& record) {
        const bool keep = keeps(record);
        kept += keep ? 1 : 0;
        return keep;
    });
    if (!filtered || filtered->size() > std::max(batch.size(), kGrownBytesMax)) {
        stuck_at_ = std::min(stuck_at_, head.base);
    } else if (kept != head.count) {
        rewritten_.push_back(kept == 0 ? std::string() : std::move(*filtered));
        rewritten_bytes_ += rewritten_.back().size();
        out.swaps.push_back({head.last(), head.count, rewritten_.back()});
    }
}

// What a stuck batch holds is not forgotten: all from there on stays dirty for the next pass.
streaming::Compact Pass::conclusion() const {
    const streaming::PartitionStatus& status = plan_.status;
    const bool all = upto_ >= status.end;
    return {status.id, {}, std::min(upto_, stuck_at_), all ? status.dirty_bytes : noted_bytes_};
}

}  // namespace causeway::upkeep
