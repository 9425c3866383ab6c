// Changes and reads of device records for the handlers of the API, over the API's SetClient. It
// seals what it puts and opens what it reads. Inside this module; the API's loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <absl/functional/any_invocable.h>

#include "core/keyring/keyring.h"
#include "core/shadow/search.h"
#include "gateway/calls/set_client.h"

namespace causeway::api {

class RecordClient {
public:
    // `code` nullopt: it is not known whether it was done. `revision`: of a put, 0: not known.
    struct Outcome {
        std::optional<ResultCode> code;
        std::uint64_t revision = 0;
        bool sent = true;  // false: nothing was done

        [[nodiscard]] bool may_be_done() const { return code ? *code == ResultCode::kOk : sent; }
    };
    using Done = absl::AnyInvocable<void(const Outcome& outcome)>;

    void attach(SetClient* sets, const keyring::Keyring* keys) {
        sets_ = sets;
        keys_ = keys;
    }

    // The set of the key has a leader. A command of one request is small and may wait for room;
    // whoever has many asks has_room().
    [[nodiscard]] bool ready(std::string_view key) const;
    [[nodiscard]] bool has_room() const;  // in all sets
    void put(const RecordPut& command, Done done);
    // For a value without secrets that no scan returns, and so nobody would seal with a new key.
    void put_unsealed(const RecordPut& command, Done done);
    void erase(const RecordDelete& command, Done done);
    void find(std::string_view key, Records::Take take) {
        sets_->submitter.records()->find(key, opening(std::move(take)));
    }
    void scan(GroupId set, const RecordQuery& query, Records::Take take) {
        sets_->submitter.records()->read(set, query, opening(std::move(take)));
    }
    // CallError::kUpgrading: the set's leader runs a program that does not know this read.
    void search(GroupId set, const shadow::Search& asked,
                SetClient::Tell<shadow::SearchSlice> tell);
    // Like find(), with the time at which the device was last seen. The slice has it, or is empty.
    void examine(const std::string& key, SetClient::Tell<shadow::SearchSlice> tell);
    [[nodiscard]] const std::vector<GroupId>& sets() const { return sets_->submitter.sets(); }

private:
    template <typename Command>
    void submit(const Command& command, Done done);
    // A record that cannot be opened stays sealed, and so does not decode.
    [[nodiscard]] Records::Take opening(Records::Take take) const;
    [[nodiscard]] Records::Take opening_slice(SetClient::Tell<shadow::SearchSlice> tell) const;

    SetClient* sets_ = nullptr;
    const keyring::Keyring* keys_ = nullptr;
};

}  // namespace causeway::api
