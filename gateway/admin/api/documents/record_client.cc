#include "gateway/admin/api/documents/record_client.h"

#include <algorithm>
#include <utility>

namespace causeway::api {

bool RecordClient::ready(std::string_view key) const { return sets_->available(sets_->home(key)); }

bool RecordClient::has_room() const {
    return std::ranges::all_of(sets(),
                               [this](GroupId set) { return sets_->submitter.has_room(set); });
}

template <typename Command>
void RecordClient::submit(const Command& command, Done done) {
    std::string bytes;
    encode(CommandHeader{}, command, bytes);
    sets_->call(slot_of(command.key), std::move(bytes),
                [told = std::move(done)](const CallResult& result) mutable {
                    told({result.code, ByteReader(result.detail).varint(), result.sent});
                });
}

void RecordClient::put(const RecordPut& command, Done done) {
    const std::string stored = keys_->seal_within(
        kLargeRecordValueBytesMax, keyring::place_of_record(command.key), command.value);
    submit(RecordPut{command.key, command.expected, stored}, std::move(done));
}

void RecordClient::put_unsealed(const RecordPut& command, Done done) {
    submit(command, std::move(done));
}

Records::Take RecordClient::opening(Records::Take take) const {
    return [keys = keys_, take = std::move(take)](const RecordsFound* found) mutable {
        if (found == nullptr) {
            take(nullptr);
            return;
        }
        RecordsFound opened = *found;
        for (Record& record : opened.records) {
            keys->open(keyring::place_of_record(record.key), record.value);
        }
        take(&opened);
    };
}

Records::Take RecordClient::opening_slice(SetClient::Tell<shadow::SearchSlice> tell) const {
    return [keys = keys_, told = std::move(tell)](const RecordsFound* found) mutable {
        const Called<std::string_view> bytes = answer_in(found);
        shadow::SearchSlice slice;
        if (!bytes || !decode(*bytes, slice)) {
            told(tl::unexpected(bytes ? CallError::kUnavailable : bytes.error()));
            return;
        }
        for (shadow::ExaminedDevice& device : slice.devices) {
            keys->open(keyring::place_of_record(device.record.key), device.record.value);
        }
        told(std::move(slice));
    };
}

// Like scan() and find(), these wait for a leader, which SetClient::read() does not.
void RecordClient::search(GroupId set, const shadow::Search& asked,
                          SetClient::Tell<shadow::SearchSlice> tell) {
    sets_->submitter.records()->read(set, {shadow::record_key_of(asked), false, {}, 1},
                                     opening_slice(std::move(tell)));
}

// A key sorts before all others that begin with it.
void RecordClient::examine(const std::string& key, SetClient::Tell<shadow::SearchSlice> tell) {
    auto only_it = [key, told = std::move(tell)](Called<shadow::SearchSlice> slice) mutable {
        if (slice) {
            std::erase_if(slice->devices, [&](const auto& one) { return one.record.key != key; });
        }
        told(std::move(slice));
    };
    const shadow::Search first{key, {}, 1, {}, {}};
    sets_->submitter.records()->read_for(sets_->home(key), slot_of(key),
                                         {shadow::record_key_of(first), false, {}, 1},
                                         opening_slice(std::move(only_it)));
}

void RecordClient::erase(const RecordDelete& command, Done done) {
    submit(command, std::move(done));
}

}  // namespace causeway::api
