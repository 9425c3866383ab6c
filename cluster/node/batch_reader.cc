#include "cluster/node/batch_reader.h"

#include <algorithm>
#include <vector>

#include "core/io/thread_name.h"

namespace causeway::node {

void StreamBatchReader::queue_fetch(GroupId set, replica::ReadRecords asked,
                                    state::RecordReadPlan plan) {
    const std::size_t reserve =
        plan.rows.size() <= kSmallFetchRowsMax ? kQueuedFetchRowsMax / 8 : 0;
    const std::lock_guard lock(mutex_);
    if (stopping_ || waiting_rows_ + plan.rows.size() > kQueuedFetchRowsMax + reserve) {
        return;
    }
    waiting_rows_ += plan.rows.size();
    waiting_fetches_.push_back({set, std::move(asked), std::move(plan),
                                std::chrono::steady_clock::now() + fetch_timeout_});
    if (!thread_.joinable()) {
        thread_ = std::thread([this] {
            io::name_thread("batch-reader");
            while (auto fetch = wait_for_fetch()) {
                read_and_answer(*fetch);
            }
        });
    }
    work_available_.notify_one();
}

void StreamBatchReader::stop() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    work_available_.notify_one();
    if (thread_.joinable()) {
        thread_.join();
    }
}

std::optional<StreamBatchReader::Fetch> StreamBatchReader::wait_for_fetch() {
    constexpr auto kCapacityPoll = std::chrono::milliseconds(5);
    std::unique_lock lock(mutex_);
    while (!stopping_) {
        const auto now = std::chrono::steady_clock::now();
        const auto next = std::ranges::find_if(waiting_fetches_, [this, now](const Fetch& one) {
            return one.deadline <= now || callbacks_.has_capacity(one.request.route.address.node);
        });
        if (waiting_fetches_.empty()) {
            work_available_.wait(lock);
        } else if (next == waiting_fetches_.end()) {
            work_available_.wait_for(lock, kCapacityPoll);
        } else {
            Fetch fetch = std::move(*next);
            waiting_fetches_.erase(next);
            waiting_rows_ -= fetch.plan.rows.size();
            if (now < fetch.deadline) {
                return fetch;
            }
        }
    }
    return std::nullopt;
}

void StreamBatchReader::read_and_answer(Fetch& fetch) const {
    std::vector<state::RecordReadPlan::BatchRow>& rows = fetch.plan.rows;
    RecordsFound& found = fetch.plan.partial_answer;
    std::vector<std::string> keys;
    for (auto row = rows.begin(); row != rows.end(); keys.clear()) {
        const std::size_t record = row->record_index;
        for (; row != rows.end() && row->record_index == record; ++row) {
            keys.push_back(std::move(row->key));
        }
        if (!callbacks_.read_rows(fetch.set, keys, found.records[record].value)) {
            callbacks_.replan_after_batch_removed(fetch.set, std::move(fetch.request));
            return;
        }
    }
    // A gateway loop repeats a read if it knows of a record change after this index. Such changes
    // never outdate batches, and during an import of devices no fetch would ever be answered.
    found.index = Index(UINT64_MAX);
    callbacks_.answer(fetch.set, fetch.request, std::move(found));
}

}  // namespace causeway::node
