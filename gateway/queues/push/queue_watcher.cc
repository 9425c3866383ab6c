#include "gateway/queues/push/queue_watcher.h"

#include <utility>

namespace causeway::push {
namespace {

constexpr MonoMs kListEveryMs = 10'000;
constexpr MonoMs kListSoonMs = 1'000;
constexpr MonoMs kRestMs = 20;  // between looks, for a busy queue has news with every entry
constexpr std::size_t kLooksAtOnce = 32;

}  // namespace

QueueWatcher::QueueWatcher(queues::Calls& calls, GroupId set, Seen seen)
    : calls_(calls), set_(set), seen_(std::move(seen)) {
    list_soon();
}

void QueueWatcher::look_at(const std::string& queue) {
    if (wanted_.size() >= mq::kBatchMax) {
        list_soon();
        return;
    }
    wanted_.insert(queue);
    if (!looking_) {
        look();
    }
}

void QueueWatcher::look() {
    looking_ = !wanted_.empty();
    for (; !wanted_.empty() && reads_ < kLooksAtOnce; ++reads_) {
        const auto next = wanted_.upper_bound(last_);
        last_ = wanted_.extract(next == wanted_.end() ? wanted_.begin() : next).value();
        mq::Query query;
        query.name = last_;
        calls_.read(set_, query, [this, queue = last_](const mq::View& view) {
            if (!view.queues.empty()) {
                report(view.queues.front());
            } else if (view.fault == mq::Fault::kNotFound) {
                report_gone(queue);
            } else {
                list_soon();
            }
            if (--reads_ == 0) {
                calls_.sets.after(kRestMs, [this] { look(); });
            }
        });
    }
}

void QueueWatcher::list_soon() { list_in(kListSoonMs); }

void QueueWatcher::list_in(MonoMs delay_ms) {
    if (next_list_.first != 0 && next_list_.first <= calls_.sets.now() + delay_ms) {
        return;
    }
    calls_.sets.cancel(next_list_);
    next_list_ = calls_.sets.after(delay_ms, [this] {
        next_list_ = {};
        if (std::exchange(listing_, true)) {
            list_soon();
        } else {
            list({});
        }
    });
}

void QueueWatcher::list(const std::string& after) {
    mq::Query query;
    query.kind = mq::Query::Kind::kCalledQueues;
    query.after = after;
    query.max = mq::kBatchMax;
    calls_.read(set_, query, [this, from = after](const mq::View& page) {
        if (page.fault == mq::Fault::kNone) {
            on_page(from, page);
        }
        listing_ = page.more && !page.queues.empty();
        if (listing_) {
            list(page.queues.back().name);
        } else {
            list_in(page.fault == mq::Fault::kUnavailable ? kListSoonMs : kListEveryMs);
        }
    });
}

void QueueWatcher::on_page(const std::string& after, const mq::View& page) {
    const std::string& last = page.queues.empty() ? after : page.queues.back().name;
    std::set<std::string> gone(called_.upper_bound(after),
                               page.more ? called_.upper_bound(last) : called_.end());
    for (const mq::QueueView& part : page.queues) {
        gone.erase(part.name);
        report(part);
    }
    for (const std::string& queue : gone) {
        report_gone(queue);
    }
}

void QueueWatcher::report(const mq::QueueView& part) {
    if (part.settings.called) {
        called_.insert(part.name);
    } else if (called_.erase(part.name) == 0) {
        return;
    }
    seen_(set_, part);
}

void QueueWatcher::report_gone(const std::string& queue) {
    mq::QueueView nothing;
    nothing.name = queue;
    report(nothing);
}

}  // namespace causeway::push
