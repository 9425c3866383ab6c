// The oldest batch of each idempotent producer and partition that a connection has sent, and that
// is not known to be stored. A partition that has lost track of the producer must begin with that
// one, or the retry of a refused batch would come after a later one. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "core/streaming/batch.h"

namespace causeway::broker {

class Unsettled {
public:
    // True: no earlier batch is unsettled.
    bool add(std::string_view stream, std::int32_t partition, const streaming::BatchHead& head) {
        Key key(stream, partition, head.producer);
        if (all_.size() >= kEntriesMax && !all_.contains(key)) {
            return false;
        }
        const Sent only{head.epoch, head.sequence, head.sequence};
        Sent& sent = all_.try_emplace(std::move(key), only).first->second;
        if (sent.epoch != head.epoch) {
            sent = only;
        }
        sent.oldest = std::min(sent.oldest, head.sequence);
        sent.newest = std::max(sent.newest, head.sequence);
        return sent.oldest == head.sequence;
    }
    void stored(std::string_view stream, std::int32_t partition, const streaming::BatchHead& head) {
        const auto found = all_.find(Key(stream, partition, head.producer));
        if (found == all_.end() || found->second.epoch != head.epoch) {
            return;
        }
        const std::int64_t next = std::int64_t{head.sequence} + head.count;
        if (next > found->second.newest) {
            all_.erase(found);
        } else {
            found->second.oldest = std::max(found->second.oldest, static_cast<std::int32_t>(next));
        }
    }

private:
    static constexpr std::size_t kEntriesMax = 4'096;
    using Key = std::tuple<std::string, std::int32_t, std::int64_t>;
    struct Sent {
        std::int16_t epoch = 0;
        std::int32_t oldest = 0;  // `oldest` and `newest` are first sequence numbers of batches.
        std::int32_t newest = 0;
    };

    std::map<Key, Sent> all_;
};

}  // namespace causeway::broker
