// Moves the cursors of publishing or of a backfill. In a turn it fetches once, and sends at most
// one command for each partition. Deterministic; the keeper's thread.
#pragma once

#include <cstddef>
#include <vector>

#include "gateway/streams/jobs/task.h"

namespace causeway::upkeep {

class Feed final : public Task {
public:
    using Task::Task;

private:
    struct Place {
        cursor::Cursor at;
        MonoMs not_before = 0;
        // A command that is refused for backpressure is still logged, so the next ones are small.
        std::size_t records_max = cursor::kEffectsMax;
    };

    [[nodiscard]] bool is_backfill() const { return job().id.kind == cursor::Kind::kBackfill; }
    void work(const partitions::StreamPtr& stream) override;
    void load();
    // The places whose turn it is.
    std::vector<Place*> choose();
    void take(const streaming::Definition& stream, const std::vector<Place*>& chosen,
              const std::vector<streaming::Fetched>& fetched);
    void send(Place& place, cursor::Advance advance);
    void hold(Place& place);

    std::vector<Place> places_;
    std::size_t first_ = 0;  // the place with which the next turn begins
    std::size_t under_way_ = 0;
    Rule rule_;
    MonoMs began_at_ = 0;    // when this turn began
    MonoMs not_before_ = 0;  // set by the rate limit
};

}  // namespace causeway::upkeep
