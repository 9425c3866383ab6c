#include "core/state/partition/file_streams.h"

#include <algorithm>

#include "core/streaming/file_stream.h"

namespace causeway::state {

void FileStreams::load() {
    for (const auto& [name, stream] : uses_.definitions.by_name()) {
        if (streaming::is_upload(stream)) {
            uploads_.insert(name);
        }
    }
}

streaming::Answer FileStreams::define(const streaming::Define& command) {
    using streaming::Fault;
    const streaming::Definition* known = uses_.definitions.find(command.name);
    if (known != nullptr && command.settings.retention_ms == 0U) {
        return command.expected == known->revision ? uses_.lifecycle.erase_stream(command.name)
                                                   : streaming::Answer{Fault::kConflict};
    }
    if (known == nullptr && command.expected == 0) {
        std::erase_if(uploads_, [this](const std::string& name) { return deadline_of(name) == 0; });
        if (uploads_.size() >= streaming::kUploadsMax) {
            return {Fault::kTooMany};
        }
        if (!has_capacity_for(command.settings)) {
            return {Fault::kTooLarge};
        }
    }
    if (command.settings.retention_ms) {
        uploads_.emplace(command.name);
    }
    return uses_.lifecycle.define_stream(command);
}

// Records that give way count as free, because appends evict them.
bool FileStreams::has_capacity_for(const streaming::Settings& settings) const {
    const std::uint64_t held = uses_.totals.records.bytes;
    const BudgetClaim claim{Budget::kStreamBytes,
                            held - std::min(held, uses_.disk_usage.evictable_bytes()),
                            context_.ledger.find_account(settings.holder)};
    return is_within_share_and_quota(context_, claim, settings.retention_bytes.value_or(0));
}

SetMs FileStreams::deadline_of(const std::string& name) const {
    const streaming::Definition* stream = uses_.definitions.find(name);
    if (stream == nullptr || !streaming::is_upload(*stream) || !context_.layout.owns(name)) {
        return 0;
    }
    const Partition* blocks = uses_.partitions.find({stream->id, 0});
    return std::max(stream->created_at, blocks == nullptr ? 0 : blocks->newest_at) +
           stream->settings.retention_ms.value_or(0);
}

// The deletion does not wait for room in the peer channels, since there are few uploads.
void FileStreams::erase_silent_uploads() {
    std::erase_if(uploads_, [this](const std::string& name) {
        const SetMs deadline = deadline_of(name);
        if (deadline != 0 && deadline <= context_.now()) {
            uses_.lifecycle.broadcast_deletion(name);
        }
        return deadline <= context_.now();
    });
}

SetMs FileStreams::next_timer() const {
    SetMs first = 0;
    for (const std::string& name : uploads_) {
        first = earlier(first, deadline_of(name));
    }
    return first;
}

}  // namespace causeway::state
