#include "gateway/streams/client/catalog.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace causeway::partitions {
namespace {

constexpr MonoMs kFollowMs = 2'000;
constexpr MonoMs kAskSetAgainMs = 5;
// A lease runs from the question, so it ends at most so long after a change that its answer lacks.
constexpr MonoMs kLeaseMs = 50;
constexpr MonoMs kOutlastLeasesMs = kLeaseMs + 1;  // Clocks count whole milliseconds.

}  // namespace

StreamPtr Catalog::cached(std::string_view name) const {
    const auto found = cache_.find(absl::string_view(name.data(), name.size()));
    return found == cache_.end() ? nullptr : found->second.stream;
}

void Catalog::forget(std::string_view name) { cache_.erase(std::string(name)); }

// Every set tells of every change, so it does not matter which of them was asked.
void Catalog::on_changed(GroupId /*set*/, const std::vector<std::string>& keys) {
    if (keys.empty()) {
        cache_.clear();
    }
    for (const std::string_view key : keys) {
        if (key.starts_with(streaming::kStreamChanged)) {
            forget(key.substr(streaming::kStreamChanged.size()));
        }
    }
}

Where Catalog::reachable(Where preferred) const {
    const auto other = std::ranges::find_if(
        calls_.sets.all(), [this](GroupId set) { return calls_.sets.available(set); });
    return calls_.sets.available(calls_.sets.set_of(preferred)) || other == calls_.sets.all().end()
               ? preferred
               : Where(*other);
}

void Catalog::find(std::string_view name, Known known) {
    if (const StreamPtr stream = cached(name)) {
        known(Fault::kNone, stream);
    } else {
        find_fresh(name, std::move(known));
    }
}

void Catalog::find_leased(std::string_view name, Known known) {
    SetClient& sets = calls_.sets;
    const auto found = cache_.find(absl::string_view(name.data(), name.size()));
    if (found != cache_.end() &&
        (sets.now() < found->second.leased_until || !sets.available(sets.home(name)))) {
        known(Fault::kNone, StreamPtr(found->second.stream));
        return;
    }
    find_fresh(name, [this, asked = std::string(name), told = std::move(known)](
                         Fault fault, const StreamPtr& /*stream*/) mutable {
        const StreamPtr stream = cached(asked);
        told(stream ? Fault::kNone : fault, stream);
    });
}

void Catalog::find_fresh(std::string_view name, Known known) {
    calls_.read(reachable(slot_of(name)), streaming::FindStream{std::string(name)},
                [this, asked = std::string(name), until = calls_.sets.now() + kLeaseMs,
                 told = std::move(known)](streaming::View view) mutable {
                    StreamPtr stream;
                    if (!view.definitions.empty()) {
                        stream =
                            std::make_shared<streaming::Definition>(std::move(view.definitions[0]));
                        cache_[asked] = {stream, until};
                    } else if (view.fault == Fault::kNotFound) {
                        forget(asked);
                    }
                    told(view.fault, stream);
                });
}

void Catalog::list(Listed listed) {
    list_from(reachable(calls_.sets.all().front()), {}, std::move(listed));
}

void Catalog::list_from(Where set, std::vector<StreamPtr> streams, Listed listed) {
    const streaming::ListStreams query{streams.empty() ? "" : streams.back()->name};
    calls_.read(set, query,
                [this, set, all = std::move(streams),
                 told = std::move(listed)](streaming::View view) mutable {
                    for (streaming::Definition& stream : view.definitions) {
                        all.push_back(std::make_shared<streaming::Definition>(std::move(stream)));
                    }
                    if (view.fault != Fault::kNone) {
                        told(view.fault, {});
                    } else if (view.more) {
                        list_from(set, std::move(all), std::move(told));
                    } else {
                        told(Fault::kNone, all);
                    }
                });
}

void Catalog::survey(streaming::Id stream, absl::AnyInvocable<void(const Survey&)> done) {
    using streaming::View;
    const auto ask = [this, stream](GroupId set, SetClient::Tell<View> tell) {
        calls_.read(set, streaming::ListPartitions{stream}, std::move(tell));
    };
    calls_.sets.ask_all<View>(ask, [told = std::move(done)](const Gathered<View>& all) mutable {
        Survey whole;
        for (std::size_t i = 0; i < all.parts.size(); ++i) {
            const View& view = all.parts[i];
            whole.now = std::max(whole.now, view.now);
            whole.partitions.insert(whole.partitions.end(), view.partitions.begin(),
                                    view.partitions.end());
            if (view.fault != Fault::kNone) {
                whole.missing.push_back(all.answered[i]);
            }
        }
        std::ranges::sort(whole.partitions, {}, &streaming::PartitionStatus::id);
        told(whole);
    });
}

void Catalog::create(std::string_view name, const streaming::Settings& settings, Known done) {
    define({name, 0, settings}, std::move(done));
}

void Catalog::change(std::string_view name, Edit edit, Known done) {
    find_fresh(name, [this, editor = std::move(edit), told = std::move(done)](
                         Fault fault, const StreamPtr& stream) mutable {
        streaming::Settings settings = stream ? stream->settings : streaming::Settings{};
        if (!stream || !editor(settings)) {
            told(stream ? Fault::kInvalid : fault, nullptr);
            return;
        }
        settings.holder = stream->settings.holder;
        define({stream->name, stream->revision, std::move(settings)},
               [this, stream, again = std::move(editor), last = std::move(told)](
                   Fault outcome, const StreamPtr& changed) mutable {
                   if (outcome == Fault::kConflict) {
                       change(stream->name, std::move(again), std::move(last));
                   } else {
                       calls_.sets.after(kOutlastLeasesMs,
                                         [outcome, changed, then = std::move(last)]() mutable {
                                             then(outcome, changed);
                                         });
                   }
               });
    });
}

void Catalog::define(const streaming::Define& command, Known done) {
    // Settings that are refused may also be too large for an entry.
    if (!streaming::is_stream_name(command.name) || !problem_of(command.settings).empty()) {
        calls_.sets.after(0,
                          [told = std::move(done)]() mutable { told(Fault::kInvalid, nullptr); });
        return;
    }
    // It is defined by then, so a read that fails must not say that nothing was done.
    const auto read_back = [this](const std::string& name, Known known) {
        find_fresh(name, [told = std::move(known)](Fault fault, const StreamPtr& stream) mutable {
            told(stream ? fault : Fault::kUnknown, stream);
        });
    };
    calls_.call(slot_of(command.name), command,
                [this, read_back, name = std::string(command.name),
                 told = std::move(done)](const streaming::Answer& answer) mutable {
                    if (answer.fault != Fault::kNone) {
                        told(answer.fault, nullptr);
                        return;
                    }
                    await_sets(name, answer.number, false, {}, calls_.sets.now() + kFollowMs,
                               [read_back, name, last = std::move(told)]() mutable {
                                   read_back(name, std::move(last));
                               });
                });
}

void Catalog::erase(std::string_view name, absl::AnyInvocable<void(Fault)> done) {
    calls_.call(slot_of(name), streaming::Delete{name},
                [this, erased = std::string(name),
                 told = std::move(done)](const streaming::Answer& answer) mutable {
                    forget(erased);
                    if (answer.fault != Fault::kNone) {
                        told(answer.fault);
                        return;
                    }
                    await_sets(erased, answer.number, true, {}, calls_.sets.now() + kFollowMs,
                               [this, last = std::move(told)]() mutable {
                                   calls_.sets.after(
                                       kOutlastLeasesMs,
                                       std::bind_front(std::move(last), Fault::kNone));
                               });
                });
}

void Catalog::await_sets(const std::string& name, std::uint64_t revision, bool erased,
                         GroupId after, MonoMs until, absl::AnyInvocable<void()> done) {
    const auto next = std::upper_bound(calls_.sets.all().begin(), calls_.sets.all().end(), after);
    if (next == calls_.sets.all().end() || calls_.sets.now() >= until) {
        done();
        return;
    }
    const GroupId set = *next;
    calls_.read(set, streaming::FindStream{name},
                [=, this, told = std::move(done)](const streaming::View& view) mutable {
                    if (view.definitions.empty() ? erased || view.fault != Fault::kNotFound
                                                 : view.definitions[0].revision >= revision) {
                        await_sets(name, revision, erased, set, until, std::move(told));
                        return;
                    }
                    calls_.sets.after(kAskSetAgainMs, [=, this, last = std::move(told)]() mutable {
                        await_sets(name, revision, erased, after, until, std::move(last));
                    });
                });
}

}  // namespace causeway::partitions
