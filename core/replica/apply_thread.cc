#include "core/replica/apply_thread.h"

#include <chrono>
#include <utility>

#include "core/io/thread_name.h"

namespace causeway::replica {
namespace {

constexpr auto kFinishAfter = std::chrono::milliseconds(20);
constexpr auto kFollowAtOnce = std::chrono::milliseconds(20);
constexpr std::size_t kQuietItemsMax = 16;

}  // namespace

ApplyThread::~ApplyThread() { stop(); }

void ApplyThread::add(GroupId group, std::unique_ptr<SetState> state) {
    state->on_long_work([this] {
        steps_.fetch_add(1, std::memory_order_relaxed);
        take_beats();
    });
    states_[group] = std::move(state);
}

void ApplyThread::start(std::string name) {
    thread_ = std::thread([this, name = std::move(name)] {
        io::name_thread(name);
        run();
    });
}

void ApplyThread::stop() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    wake_.notify_one();
    if (thread_.joinable()) {
        thread_.join();
    }
}

void ApplyThread::push(Item item, bool quietly) {
    bool first = false;
    {
        const std::lock_guard lock(mutex_);
        queue_.push_back(std::move(item));
        first = (!quietly || queue_.size() >= kQuietItemsMax) && !std::exchange(woken_, true);
    }
    if (first) {
        wake_.notify_one();
    }
}

void ApplyThread::push_quietly(GroupId group, Work work) {
    push(Item{group, std::move(work)}, true);
}

void ApplyThread::wake_for_queued() {
    std::unique_lock lock(mutex_);
    if (!queue_.empty() && !std::exchange(woken_, true)) {
        lock.unlock();
        wake_.notify_one();
    }
}

void ApplyThread::push(GroupId group, Work work) { push(Item{group, std::move(work)}); }
void ApplyThread::ask(GroupId group, Query query) { push(Item{group, std::move(query)}); }
void ApplyThread::run_there(Task task) { push(Item{GroupId{}, std::move(task)}); }
void ApplyThread::run_apart(Task task) { push(Item{GroupId{}, std::move(task), true}); }
void ApplyThread::adopt(GroupId group, std::unique_ptr<SetState> state) {
    push(Item{group, std::move(state)});
}

void ApplyThread::lend(GroupId group, Borrow borrow) { push(Item{group, std::move(borrow)}); }

void ApplyThread::measure(Measure told) { push(Item{GroupId{}, std::move(told)}); }

void ApplyThread::wake() {
    {
        const std::lock_guard lock(mutex_);
        woken_ = true;
    }
    wake_.notify_one();
}

std::uint64_t ApplyThread::pulse() {
    const std::uint64_t steps = steps_;
    wake();
    return steps;
}

LatencyCounts ApplyThread::latency() {
    const std::lock_guard lock(mutex_);
    return latency_;
}

void ApplyThread::run() {
    std::vector<Item> items;
    LatencyCounts latency;
    bool more = false;
    while (true) {
        {
            std::unique_lock lock(mutex_);
            latency_ = latency;
            if (!more) {
                wake_.wait(lock, [this] { return stopping_ || woken_ || !queue_.empty(); });
            }
            if (queue_.empty() && parked_.empty() && stopping_) {
                break;
            }
            items.swap(queue_);
            woken_ = false;
            ending_ = stopping_;
        }
        resume_parked();
        auto finished = std::chrono::steady_clock::now();
        auto began = finished;
        for (Item& item : items) {
            const bool entries =
                std::get_if<ApplyEntries>(std::get_if<Work>(&item.what)) != nullptr;
            take(item);
            const auto now = std::chrono::steady_clock::now();
            if (entries && !parked_.contains(item.group)) {
                latency.add(
                    static_cast<std::uint64_t>((now - began) / std::chrono::microseconds(1)));
            }
            spent_[item.group] += now - began;
            began = now;
            // A replay, or a long backlog, does not keep what it has done to itself.
            if (now - finished >= kFinishAfter) {
                take_beats();
                resume_parked();
                yielded_ = finish();
                // Counted from before, a parked set would have a turn behind every single item.
                began = finished = std::chrono::steady_clock::now();
            }
        }
        items.clear();
        more = finish();
    }
    store();
}

bool ApplyThread::finish() {
    steps_.fetch_add(1, std::memory_order_relaxed);
    followed_.clear();
    bool more = std::exchange(yielded_, false);
    auto began = std::chrono::steady_clock::now();
    for (auto& [group, state] : states_) {
        more |= state->finish();
        const auto now = std::chrono::steady_clock::now();
        spent_[group] += now - std::exchange(began, now);
    }
    return more;
}

void ApplyThread::store() {
    for (auto& [group, state] : states_) {
        state->store();
    }
}

void ApplyThread::store_idle() {
    for (auto& [group, state] : states_) {
        if (!had_entries_.contains(group)) {
            state->store();
        }
    }
    had_entries_.clear();
}

void ApplyThread::take(Item& item) {
    if (auto* told = std::get_if<Measure>(&item.what)) {
        store_idle();
        (*told)(std::exchange(spent_, {}));
        return;
    }
    if (auto* task = std::get_if<Task>(&item.what)) {
        if (!item.apart) {
            wait_for_parked();
        }
        store();
        (*task)();
        return;
    }
    if (auto* state = std::get_if<std::unique_ptr<SetState>>(&item.what)) {
        add(item.group, std::move(*state));
        if (auto waited = lent_.extract(item.group)) {
            for (Item& next : waited.mapped()) {
                take_for_set(next);
            }
        }
        return;
    }
    take_for_set(item);
}

void ApplyThread::take_for_set(Item& item) {
    if ((parked_.contains(item.group) && !item.is_beat()) || !perform(item)) {
        parked_[item.group].push_back(std::move(item));
    }
}

void ApplyThread::take_beats() {
    std::vector<GroupId> groups;
    {
        const std::lock_guard lock(mutex_);
        for (const Item& item : queue_) {
            if (item.is_beat()) {
                groups.push_back(item.group);
            }
        }
        std::erase_if(queue_, [](const Item& item) { return item.is_beat(); });
    }
    for (const GroupId group : groups) {
        if (const auto state = states_.find(group); state != states_.end()) {
            Work beat = Beat{};
            state->second->take(beat);
        }
    }
}

bool ApplyThread::perform(Item& item) {
    steps_.fetch_add(1, std::memory_order_relaxed);
    const auto found = states_.find(item.group);
    if (found == states_.end()) {
        std::vector<Item>& waiting = lent_[item.group];
        waiting.push_back(std::move(item));
        return true;
    }
    SetState& state = *found->second;
    auto* work = std::get_if<Work>(&item.what);
    if (std::get_if<ApplyEntries>(work) != nullptr) {
        had_entries_.insert(item.group);
    }
    if (auto* borrow = std::get_if<Borrow>(&item.what)) {
        state.finish();
        state.store();
        state.on_long_work(nullptr);
        (*borrow)(std::move(states_.extract(found).mapped()));
    } else if (work == nullptr) {
        std::get<Query>(item.what)(state);
    } else if (ending_) {
        state.take(*work);
    } else if (auto* entries = std::get_if<ApplyEntries>(work);
               entries != nullptr && !state.serving() && states_.size() > 1) {
        return follow(item.group, state, *entries);
    } else {
        const bool done = state.try_take(*work);
        yielded_ = yielded_ || (!done && state.has_had_its_turn());
        return done;
    }
    return true;
}

bool ApplyThread::follow(GroupId group, SetState& state, ApplyEntries& work) {
    std::chrono::nanoseconds& used = followed_[group];
    Work one = ApplyEntries{std::vector<raft::Entry>(1)};
    auto next = work.entries.begin();
    for (; next != work.entries.end() && used < kFollowAtOnce; ++next) {
        const auto began = std::chrono::steady_clock::now();
        std::get<ApplyEntries>(one).entries.front() = std::move(*next);
        state.take(one);
        used += std::chrono::steady_clock::now() - began;
    }
    work.entries.erase(work.entries.begin(), next);
    yielded_ = yielded_ || !work.entries.empty();
    return work.entries.empty();
}

void ApplyThread::resume_parked() {
    for (auto at = parked_.begin(); at != parked_.end();) {
        std::deque<Item>& items = at->second;
        const auto began = std::chrono::steady_clock::now();
        while (!items.empty() && perform(items.front())) {
            items.pop_front();
        }
        spent_[at->first] += std::chrono::steady_clock::now() - began;
        at = items.empty() ? parked_.erase(at) : std::next(at);
    }
}

void ApplyThread::wait_for_parked() {
    for (resume_parked(); !parked_.empty(); resume_parked()) {
        if (finish()) {
            continue;
        }
        std::unique_lock lock(mutex_);
        wake_.wait(lock, [this] { return stopping_ || woken_; });
        woken_ = false;
        ending_ = stopping_;
    }
}

}  // namespace causeway::replica
