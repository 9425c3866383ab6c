#include "gateway/queues/client/catalog.h"

#include <algorithm>
#include <functional>
#include <map>

#include "gateway/queues/client/spreader.h"

namespace causeway::queues {
namespace {

constexpr MonoMs kCachedMs = 4'000;
constexpr std::size_t kCacheBytesMax = 32U << 20;
constexpr MonoMs kFollowMs = 2'000;
constexpr MonoMs kFollowPollMs = 10;
constexpr int kChangeTries = 8;

mq::Query query_for(std::string_view queue) {
    mq::Query query;
    query.name = queue;
    return query;
}

void add_job(const mq::Job& part, std::vector<mq::Job>& jobs) {
    const auto job =
        std::ranges::find(jobs, part.order.id, [](const auto& one) { return one.order.id; });
    if (job == jobs.end()) {
        jobs.push_back(part);
        return;
    }
    job->state = job->active() == part.active() ? std::max(job->state, part.state)
                                                : std::min(job->state, part.state);
    job->ended_at = job->active() ? 0 : std::max(job->ended_at, part.ended_at);
    job->total += part.total;
    job->seen += part.seen;
    job->done += part.done;
    job->skipped += part.skipped;
    job->reruns.waiting += part.reruns.waiting;
    job->reruns.delivered += part.reruns.delivered;
    job->reruns.filtered += part.reruns.filtered;
    job->reruns.parked_again += part.reruns.parked_again;
}

void add_part(const mq::QueueView& part, bool home, Description& whole) {
    if (home || whole.fault == mq::Fault::kNotFound) {
        whole.fault = mq::Fault::kNone;
        whole.revision = part.revision;
        whole.revision.number = home ? part.revision.number : 0;
        whole.settings = part.settings;
        whole.document = document_of(part.settings.document);
    }
    whole.counts += part.counts;
    if (part.oldest_sent_at != 0 &&
        (whole.oldest_sent_at == 0 || part.oldest_sent_at < whole.oldest_sent_at)) {
        whole.oldest_sent_at = part.oldest_sent_at;
    }
    for (const mq::Job& job : part.jobs) {
        add_job(job, whole.jobs);
    }
}

// A queue that only rules fill may be in the one set that does not answer.
mq::Fault fault_for_change(const Description& found) {
    return found.fault == mq::Fault::kNotFound && !found.missing.empty() ? mq::Fault::kUnavailable
                                                                         : found.fault;
}

mq::View merged(std::vector<mq::View>& views, std::size_t max) {
    mq::View whole;
    std::map<std::string, mq::QueueView> by_name;
    std::string known_upto;  // behind it, some set has not told all
    for (mq::View& view : views) {
        whole.fault = std::max(whole.fault, view.fault);
        whole.now = std::max(whole.now, view.now);
        if (view.more && !view.queues.empty()) {
            known_upto = whole.more ? std::min(known_upto, view.queues.back().name)
                                    : view.queues.back().name;
            whole.more = true;
        }
        for (mq::QueueView& part : view.queues) {
            mq::QueueView& queue = by_name[part.name];
            if (part.revision.number >= queue.revision.number) {
                std::swap(queue, part);
            }
            queue.counts += part.counts;
        }
    }
    by_name.erase(whole.more ? by_name.upper_bound(known_upto) : by_name.end(), by_name.end());
    whole.more = whole.more || by_name.size() > max;
    for (auto at = by_name.begin(); at != by_name.end() && whole.queues.size() < max; ++at) {
        whole.queues.push_back(std::move(at->second));
    }
    return whole;
}

}  // namespace

struct Catalog::Change {
    std::string queue;
    Edit edit;
    Known done;
    std::string holder{};
    Deleting deleting{};
    Definition definition{};
    int tries = 0;

    void end(mq::Fault fault) {
        definition.fault = fault;
        done(definition);
    }
};

std::atomic<std::uint64_t>& Catalog::changes_of(std::string_view queue) const {
    return (*changes_)[std::hash<std::string_view>{}(queue) % changes_->size()];
}

std::shared_ptr<const Definition> Catalog::cached(std::string_view queue) const {
    const auto found = cache_.find(absl::string_view(queue.data(), queue.size()));
    const bool fresh = found != cache_.end() && calls_.sets.now() < found->second.until &&
                       found->second.changes == changes_of(queue);
    return fresh ? found->second.definition : nullptr;
}

void Catalog::keep(const std::string& queue, const Definition& definition, std::uint64_t changes) {
    if (definition.fault != mq::Fault::kNone) {
        cache_.erase(queue);
        return;
    }
    if (cache_bytes_ > kCacheBytesMax) {
        cache_.clear();
        cache_bytes_ = 0;
    }
    cache_bytes_ += sizeof(Definition) + queue.size() + 2 * definition.settings.document.size();
    cache_[queue] = {std::make_shared<const Definition>(definition), calls_.sets.now() + kCachedMs,
                     changes};
}

// The other sets are asked only if the home has none, so that a set without leader holds up no
// queue but its own.
void Catalog::find(std::string_view queue, Known known) {
    if (const auto definition = cached(queue)) {
        known(*definition);
        return;
    }
    calls_.read(calls_.sets.home(queue), query_for(queue),
                [this, name = std::string(queue), changes = changes_of(queue).load(),
                 known = std::move(known)](const mq::View& view) mutable {
                    auto tell = [this, name, changes,
                                 told = std::move(known)](const Definition& definition) mutable {
                        keep(name, definition, changes);
                        told(definition);
                    };
                    if (view.fault == mq::Fault::kNotFound && calls_.sets.all().size() > 1) {
                        describe(name, std::move(tell));
                        return;
                    }
                    if (view.fault == mq::Fault::kUnavailable && !calls_.sets.available(view.set)) {
                        find_without_home(name, std::move(tell));
                        return;
                    }
                    Description whole;
                    whole.fault = view.fault;
                    for (const mq::QueueView& part : view.queues) {
                        add_part(part, true, whole);
                    }
                    tell(whole);
                });
}

void Catalog::find_without_home(std::string_view queue, Known known) {
    calls_.read_all(query_for(queue),
                    [told = std::move(known)](std::vector<mq::View> views) mutable {
                        const mq::View newest = merged(views, 1);
                        Description whole;
                        whole.fault = mq::Fault::kUnavailable;
                        if (!newest.queues.empty() && (spreads(newest.queues.front().settings) ||
                                                       newest.queues.front().settings.standby)) {
                            add_part(newest.queues.front(), true, whole);
                        }
                        told(whole);
                    });
}

void Catalog::describe(std::string_view queue, absl::AnyInvocable<void(const Description&)> done) {
    calls_.read_all(query_for(queue), [this, name = std::string(queue), done = std::move(done)](
                                          const std::vector<mq::View>& views) mutable {
        const GroupId home = calls_.sets.home(name);
        Description whole;
        whole.fault = mq::Fault::kNotFound;
        for (std::size_t i = 0; i < views.size(); ++i) {
            const GroupId set = calls_.sets.all()[i];
            whole.now = std::max(whole.now, views[i].now);
            if (!views[i].queues.empty()) {
                add_part(views[i].queues.front(), set == home, whole);
            } else if (views[i].fault != mq::Fault::kNotFound && set == home) {
                whole = {};
                whole.fault = views[i].fault;
                break;
            } else if (views[i].fault != mq::Fault::kNotFound) {
                whole.missing.push_back(set);
            }
        }
        std::ranges::stable_sort(whole.jobs, {}, &mq::Job::started_at);
        done(whole);
    });
}

void Catalog::list(const mq::Query& query, Calls::Seen seen) {
    calls_.read_all(query, [max = std::max(query.max, 1U), seen = std::move(seen)](
                               std::vector<mq::View> views) mutable { seen(merged(views, max)); });
}

void Catalog::change(std::string_view queue, Edit edit, Known done, std::string holder,
                     Deleting deleting) {
    try_change(std::make_shared<Change>(
        Change{std::string(queue), std::move(edit), std::move(done), std::move(holder), deleting}));
}

void Catalog::try_change(const std::shared_ptr<Change>& change) {
    describe(change->queue, [this, change](const Description& found) {
        change->definition = {found.fault, found.revision, found.settings, found.document};
        const mq::Fault fault = fault_for_change(found);
        if (fault != mq::Fault::kNone && fault != mq::Fault::kNotFound) {
            change->end(fault);
        } else if (change->edit(change->definition)) {
            change->definition.revision = found.revision;
            // The edit may charge a new queue to somebody else than its maker.
            std::string& holder = change->definition.settings.holder;
            if (fault != mq::Fault::kNotFound) {
                holder = found.settings.holder;
            } else if (holder.empty() || change->holder.empty()) {
                holder = change->holder;
            }
            define_unless_deleting(change, found.settings);
        } else {
            change->end(mq::Fault::kInvalid);
        }
    });
}

void Catalog::define_unless_deleting(const std::shared_ptr<Change>& change,
                                     const mq::Settings& held) {
    const mq::Settings& wanted = change->definition.settings;
    const Ages ages{wanted.retention_s, wanted.transaction_timeout_s};
    if (change->deleting == Deleting::kConfirmed || !ages.any_is_shorter(held)) {
        define(change);
        return;
    }
    count_deletion(calls_, change->queue, ages, kCountWithinMs, [this, change](Deletion counted) {
        change->definition.would_delete = counted;
        if (counted.any() || counted.unknown) {
            change->end(counted.any() ? mq::Fault::kInvalid : mq::Fault::kUnavailable);
        } else {
            define(change);
        }
    });
}

void Catalog::define(const std::shared_ptr<Change>& change) {
    Definition& wanted = change->definition;
    wanted.settings.document = to_text(wanted.document);
    wanted.settings.called = wanted.document.push || wanted.document.check;
    if (wanted.settings.document.size() > mq::kDocumentBytesMax) {
        change->end(mq::Fault::kTooLarge);
        return;
    }
    const mq::Settings stored = calls_.stored_settings(change->queue, wanted.settings);
    calls_.call({change->queue, mq::Define{wanted.revision.number, stored}},
                [this, change](const mq::Answer& answer) {
                    ++changes_of(change->queue);
                    if (answer.fault == mq::Fault::kConflict && ++change->tries < kChangeTries) {
                        try_change(change);
                    } else if (answer.fault != mq::Fault::kNone) {
                        change->end(answer.fault);
                    } else {
                        change->definition.revision.number = answer.number;
                        await_sets(change->queue, answer.number, calls_.sets.now() + kFollowMs,
                                   [change] { change->end(mq::Fault::kNone); });
                    }
                });
}

void Catalog::erase(std::string_view queue, absl::AnyInvocable<void(mq::Fault)> done) {
    auto tell = [done = std::move(done)](const Definition& last) mutable { done(last.fault); };
    const auto change =
        std::make_shared<Change>(Change{std::string(queue), nullptr, std::move(tell)});
    const auto deleted = [this, change](const mq::Answer& answer) {
        if (answer.fault != mq::Fault::kNone && answer.fault != mq::Fault::kNotFound) {
            change->end(answer.fault);
            return;
        }
        await_sets(change->queue, 0, calls_.sets.now() + kFollowMs, [this, change] {
            ++changes_of(change->queue);
            change->end(mq::Fault::kNone);
        });
    };
    ++changes_of(change->queue);
    describe(queue, [this, change, deleted](const Description& found) {
        if (found.fault == mq::Fault::kNone) {
            calls_.call({change->queue, mq::Delete{}}, deleted);
        } else {
            change->end(fault_for_change(found));
        }
    });
}

void Catalog::await_sets(const std::string& queue, std::uint64_t revision, MonoMs until,
                         absl::AnyInvocable<void()> done) {
    if (calls_.sets.all().size() == 1 || until <= calls_.sets.now()) {
        done();
        return;
    }
    calls_.read_all(query_for(queue), [this, queue, revision, until, done = std::move(done)](
                                          const std::vector<mq::View>& views) mutable {
        const bool followed = std::ranges::all_of(views, [revision](const mq::View& view) {
            return revision == 0
                       ? view.fault == mq::Fault::kNotFound
                       : !view.queues.empty() && view.queues.front().revision.number >= revision;
        });
        if (followed) {
            done();
            return;
        }
        calls_.sets.after(kFollowPollMs,
                          [this, queue, revision, until, then = std::move(done)]() mutable {
                              await_sets(queue, revision, until, std::move(then));
                          });
    });
}

void Catalog::on_changed(const std::vector<std::string>& keys) {
    if (keys.empty()) {
        cache_.clear();
    }
    for (const std::string& key : keys) {
        if (key.starts_with(mq::kQueueChanged)) {
            cache_.erase(key.substr(mq::kQueueChanged.size()));
        }
    }
    for (Changed& watcher : watchers_) {
        watcher(keys);
    }
}

}  // namespace causeway::queues
