#include "rules/destination/batch_writer.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <system_error>
#include <utility>

#include "core/base/check.h"
#include "core/base/one_line.h"
#include "core/io/descriptors.h"
#include "core/io/thread_name.h"
#include "rules/sink/http_secrets.h"

namespace causeway::rules {
namespace {

constexpr std::chrono::seconds kIdleEvery{1};

std::size_t bytes_of(const Delivery& delivery) {
    return delivery.key.size() + delivery.request.size();
}

bool comes_again(const DeliveryOutcome& outcome) {
    return outcome.kind == OutcomeKind::kRetry || outcome.kind == OutcomeKind::kUntried;
}

MonoMs ms_at(std::chrono::steady_clock::time_point time) {
    return static_cast<MonoMs>(time.time_since_epoch() / std::chrono::milliseconds(1));
}

// Servers answer in several lines, and name tables and values in any script.
std::string plain_reason(std::string_view text) { return first_words(text, kReasonBytesMax); }

// Null: clients hold the descriptors, as when they came before the sink. It would take those of the
// store.
std::unique_ptr<Destination> make_if_room(const MakeDestination& make,
                                          const DestinationOptions& options) {
    static std::mutex one_at_a_time;
    const std::lock_guard lock(one_at_a_time);
    return io::has_spare_descriptors(options.files_max) ? make(options) : nullptr;
}

}  // namespace

BatchWriter::BatchWriter(DestinationOptions options, MakeDestination make)
    : options_(std::move(options)),
      make_(std::move(make)),
      pace_(options_.items_max, options_.bytes_max, options_.per_s_max) {}

BatchWriter::~BatchWriter() {
    if (thread_.joinable()) {
        thread_.join();
    }
}

std::shared_ptr<BatchWriter::Feed> BatchWriter::join(Tell tell) {
    const std::lock_guard lock(mutex_);
    if (stop_) {
        return nullptr;
    }
    ++feeds_;
    return std::make_shared<Feed>(Feed{std::move(tell), false});
}

void BatchWriter::add(const std::shared_ptr<Feed>& feed, std::vector<Delivery> deliveries,
                      bool afresh) {
    const Clock::time_point now = Clock::now();
    const std::lock_guard lock(mutex_);
    feed->halted = feed->halted && !afresh;
    withdrawn_ = withdrawn_ || feed->halted;
    for (Delivery& delivery : deliveries) {
        waiting_bytes_ += bytes_of(delivery);
        waiting_.push_back({feed, std::move(delivery), now});
    }
    if (!thread_.joinable()) {
        start();
    }
    changed_.notify_one();
}

// Precondition: the lock is held.
void BatchWriter::start() {
    try {
        thread_ = std::thread([this] { run(); });
    } catch (const std::system_error&) {
        const std::vector<Waiting> back(waiting_.begin(), waiting_.end());
        waiting_.clear();
        waiting_bytes_ = 0;
        tell(back, {back.size(), no_thread()});
    }
}

void BatchWriter::withdraw(Feed& feed) {
    const std::lock_guard lock(mutex_);
    feed.halted = withdrawn_ = true;
    changed_.notify_one();
}

void BatchWriter::leave(Feed& feed) {
    const std::lock_guard lock(mutex_);
    feed.tell = nullptr;
    feed.halted = withdrawn_ = true;
    if (--feeds_ == 0) {
        stop_ = true;
        ended_ = !thread_.joinable();
    }
    changed_.notify_one();
}

// Precondition: something waits.
BatchWriter::Clock::time_point BatchWriter::due() const {
    const bool full =
        waiting_.size() >= pace_.items(ms_at(Clock::now())) || waiting_bytes_ >= pace_.bytes();
    const std::chrono::milliseconds wait(full || pace_.catches_up() ? 0 : options_.wait_ms);
    return std::max(waiting_.front().since + wait,
                    Clock::time_point(std::chrono::milliseconds(pace_.not_before())));
}

void BatchWriter::run() {
    io::name_thread("sink-writer");
    std::unique_lock lock(mutex_);
    Clock::time_point idle_at = Clock::now() + kIdleEvery;
    while (!stop_) {
        give_back_halted();
        const Clock::time_point now = Clock::now();
        if (!waiting_.empty() && now >= due()) {
            const std::vector<Waiting> batch = take_batch();
            lock.unlock();
            std::vector<DeliveryOutcome> outcomes = write(batch);
            conclude(batch, outcomes, now);
            lock.lock();
            withdrawn_ = withdrawn_ || std::ranges::any_of(outcomes, comes_again);
            tell(batch, std::move(outcomes));
            idle_at = Clock::now() + kIdleEvery;
        } else if (destination_ != nullptr && now >= idle_at) {
            lock.unlock();
            if (Deadline deadline(options_.timeout_ms, stop_); !destination_->idle(deadline)) {
                destination_.reset();
            }
            lock.lock();
            idle_at = Clock::now() + kIdleEvery;
        } else if (waiting_.empty() && destination_ == nullptr) {
            changed_.wait(lock);
        } else {
            const Clock::time_point next = destination_ != nullptr ? idle_at : due();
            changed_.wait_until(lock, waiting_.empty() ? next : std::min(next, due()));
        }
    }
    waiting_.clear();
    lock.unlock();
    destination_.reset();
    ended_ = true;
}

std::vector<BatchWriter::Waiting> BatchWriter::take_batch() {
    std::vector<Waiting> batch;
    const std::size_t items_max = pace_.items(ms_at(Clock::now()));
    batch.reserve(std::min(waiting_.size(), items_max));
    std::size_t bytes = 0;
    while (!waiting_.empty() && batch.size() < items_max) {
        const std::size_t size = bytes_of(waiting_.front().delivery);
        if (!batch.empty() && bytes + size > pace_.bytes()) {
            break;
        }
        bytes += size;
        batch.push_back(std::move(waiting_.front()));
        waiting_.pop_front();
    }
    waiting_bytes_ -= bytes;
    return batch;
}

std::vector<DeliveryOutcome> BatchWriter::write(const std::vector<Waiting>& batch) {
    std::vector<Record> records;
    records.reserve(batch.size());
    std::vector<std::size_t> foreign;
    for (std::size_t i = 0; i < batch.size(); ++i) {
        if (auto record = parse_record(batch[i].delivery.request.view(), batch[i].delivery.key)) {
            records.push_back(std::move(*record));
        } else {
            foreign.push_back(i);
        }
    }
    if (destination_ == nullptr) {
        destination_ = make_if_room(make_, options_);
        if (destination_ != nullptr) {
            destination_->inherit_servers(servers_);
        }
    }
    if (destination_ == nullptr) {
        return {batch.size(),
                to_retry("files: clients hold all the open files that this node may have",
                         "raise that limit (ulimit -n, or LimitNOFILE of the service)")};
    }
    std::vector<DeliveryOutcome> outcomes;
    if (Deadline deadline(options_.timeout_ms, stop_); !records.empty()) {
        outcomes = destination_->write(records, deadline);
        servers_ = destination_->learned_servers();
    }
    CW_CHECK(outcomes.size() == records.size());
    for (const std::size_t at : foreign) {
        outcomes.insert(outcomes.begin() + static_cast<std::ptrdiff_t>(at),
                        refused("request: it was made while the sink had another type"));
    }
    for (DeliveryOutcome& outcome : outcomes) {
        if (outcome.kind == OutcomeKind::kDelivered) {
            continue;
        }
        for (std::string* text : {&outcome.reason, &outcome.detail}) {
            *text = plain_reason(without_secrets(std::move(*text), options_.secrets));
        }
    }
    return outcomes;
}

// A failure that follows progress is an attempt only for the first delivery that it has hit. So the
// back-off, which grows with the attempts of that delivery, begins anew.
void BatchWriter::conclude(const std::vector<Waiting>& batch,
                           std::vector<DeliveryOutcome>& outcomes, Clock::time_point began_at) {
    WrittenBatch written{ms_at(began_at), ms_at(Clock::now()), batch.size()};
    for (std::size_t i = 0; i < batch.size(); ++i) {
        written.bytes += bytes_of(batch[i].delivery);
        written.delivered += outcomes[i].kind == OutcomeKind::kDelivered ? 1 : 0;
        written.failed = written.failed || outcomes[i].kind == OutcomeKind::kRetry;
        written.over_quota = written.over_quota || outcomes[i].over_quota;
    }
    const bool paced = pace_.note(written);
    if (written.delivered == 0 && std::ranges::any_of(outcomes, &DeliveryOutcome::doubtful)) {
        destination_.reset();  // It may be this connection that is at fault.
    }
    if (!written.failed) {
        return;
    }
    if (!paced) {
        destination_.reset();
    }
    std::set<const Feed*> hit;
    for (std::size_t i = 0; i < batch.size(); ++i) {
        if (outcomes[i].kind == OutcomeKind::kRetry &&
            (paced || (written.delivered != 0 && !hit.insert(batch[i].feed.get()).second))) {
            outcomes[i] = {OutcomeKind::kUntried, 0, {}};
        }
    }
}

void BatchWriter::tell(const std::vector<Waiting>& batch, std::vector<DeliveryOutcome> outcomes) {
    auto first = std::make_move_iterator(outcomes.begin());
    for (std::size_t i = 0; i < batch.size(); ++i) {
        Feed& feed = *batch[i].feed;
        feed.halted = feed.halted || comes_again(outcomes[i]);
        if (i + 1 == batch.size() || batch[i + 1].feed != batch[i].feed) {
            const auto end =
                std::make_move_iterator(outcomes.begin() + static_cast<std::ptrdiff_t>(i + 1));
            if (feed.tell) {
                feed.tell({first, end});
            }
            first = end;
        }
    }
}

// On the thread, so that it comes behind the outcomes of a batch that was being written.
void BatchWriter::give_back_halted() {
    if (!std::exchange(withdrawn_, false)) {
        return;
    }
    std::vector<Waiting> back;
    for (Waiting& one : std::exchange(waiting_, {})) {
        if (one.feed->halted) {
            waiting_bytes_ -= bytes_of(one.delivery);
            back.push_back(std::move(one));
        } else {
            waiting_.push_back(std::move(one));
        }
    }
    tell(back, std::vector<DeliveryOutcome>(back.size(), {OutcomeKind::kUntried, 0, {}}));
}

}  // namespace causeway::rules
