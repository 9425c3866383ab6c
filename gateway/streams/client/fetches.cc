#include "gateway/streams/client/fetches.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/streaming/batch.h"

namespace causeway::partitions {
namespace {

// What the reads under way from one loop to one set may bring.
constexpr std::size_t kLineBytesMax = std::size_t{2} * streaming::kFetchBytesMax;
// A read counts for at least this, because its first batch may be larger than it has asked for.
constexpr std::uint32_t kReadBytesMin = 1U << 20;
constexpr MonoMs kStragglerMs = 1'000;  // how long records wait for the answers of other sets
constexpr MonoMs kNewsMayBeLostMs = 1'000;
constexpr MonoMs kTooFewBytesMs = 25;  // between reads of what is not yet enough

}  // namespace

std::uint64_t Fetches::fetch(FetchRequest request, Done done) {
    const std::uint64_t id = ++last_;
    const MonoMs until = calls_.sets.now() + request.wait_ms;
    polls_.emplace(id, Poll{std::move(request), std::move(done), until});
    look(id);
    return id;
}

void Fetches::cancel(std::uint64_t fetch) {
    if (const auto over = polls_.extract(fetch)) {
        news_.cancel(over.mapped().wait);
        calls_.sets.cancel(over.mapped().alarm);
    }
}

Fetches::Poll* Fetches::current(std::uint64_t id, std::uint64_t round) {
    const auto found = polls_.find(id);
    return found != polls_.end() && found->second.round == round ? &found->second : nullptr;
}

void Fetches::look(std::uint64_t id) {
    Poll& poll = polls_.at(id);
    calls_.sets.cancel(std::exchange(poll.alarm, {}));
    const streaming::Fetch& whole = poll.request.fetch;
    std::map<GroupId, Part> parts;
    std::vector<std::string> names;
    poll.fetched.assign(whole.partitions.size(), {});
    for (std::size_t i = 0; i < whole.partitions.size(); ++i) {
        poll.fetched[i].fault = Fault::kUnavailable;
        poll.fetched[i].next = whole.partitions[i].offset;
        parts[calls_.sets.set_of(poll.request.slots[i])].places.push_back(i);
        if (poll.wait == 0) {
            names.push_back(news_of(whole.partitions[i].partition));
        }
    }
    if (poll.wait == 0 && poll.request.wait_ms != 0) {
        poll.wait = news_.await(std::move(names), [this, id] {
            Poll& woken = polls_.at(id);
            woken.wait = 0;
            if (woken.missing == 0) {
                end_round(id);
            }
        });
    }
    poll.missing = parts.size();
    poll.sets = calls_.sets.all().size();
    if (parts.empty()) {
        poll.alarm = calls_.sets.after(poll.request.wait_ms, [this, id] { end_round(id); });
    }
    for (auto& [set, part] : parts) {
        part.poll = id;
        part.round = poll.round;
        part.bytes_max = static_cast<std::uint32_t>(
            std::min(whole.bytes_max, streaming::kFetchBytesMax) / parts.size());
        lines_[set].waiting.push_back(std::move(part));
        read_next(set);
    }
}

void Fetches::read_next(GroupId set) {
    Line& line = lines_[set];
    while (!line.waiting.empty() && line.bytes < kLineBytesMax) {
        Part part = std::move(line.waiting.front());
        line.waiting.pop_front();
        const Poll* poll = current(part.poll, part.round);
        if (poll == nullptr) {
            continue;
        }
        const streaming::Fetch& whole = poll->request.fetch;
        streaming::Fetch query{{}, part.bytes_max, whole.produced_only, whole.with_times};
        std::size_t bytes = 0;
        for (const std::size_t place : part.places) {
            bytes += query.partitions.emplace_back(whole.partitions[place]).bytes_max;
        }
        bytes = std::max<std::size_t>(std::min<std::size_t>(bytes, part.bytes_max), kReadBytesMin);
        line.bytes += bytes;
        calls_.read(set, std::move(query),
                    [this, set, bytes, asked = std::move(part)](streaming::View view) {
                        lines_[set].bytes -= bytes;
                        read_next(set);
                        take(asked, std::move(view));
                    });
    }
}

void Fetches::take(const Part& part, streaming::View view) {
    Poll* poll = current(part.poll, part.round);
    if (poll == nullptr) {
        return;
    }
    auto pending = view.leaps.begin();
    for (std::size_t i = 0; i < std::min(part.places.size(), view.fetched.size()); ++i) {
        streaming::Fetched& fetched = poll->fetched[part.places[i]];
        fetched = std::move(view.fetched[i]);
        if (pending != view.leaps.end() &&
            pending->partition == poll->request.fetch.partitions[part.places[i]].partition) {
            fetched.leaps_to = pending++->leap.to;
        }
        if (fetched.fault == Fault::kOutOfRange && fetched.next > fetched.end &&
            !CAUSEWAY_BUG(kDeposedEndBelieved)) {
            confirm_end(part.poll, *poll, part.places[i]);
        }
        if (!fetched.batches.empty() && poll->alarm == SetClient::Alarm{} && poll->missing > 1) {
            poll->alarm =
                calls_.sets.after(kStragglerMs, [this, id = part.poll] { end_round(id); });
        }
    }
    count_answer(part.poll, *poll);
}

// The leader that was read may be deposed, and then it knows too early an end.
void Fetches::confirm_end(std::uint64_t id, Poll& poll, std::size_t place) {
    poll.fetched[place].fault = Fault::kUnavailable;
    ++poll.missing;
    calls_.call(poll.request.slots[place],
                streaming::Locate{poll.request.fetch.partitions[place].partition},
                [this, id, place, round = poll.round](const streaming::Answer& answer) {
                    Poll* same = current(id, round);
                    if (same == nullptr) {
                        return;
                    }
                    if (answer.fault == Fault::kNone) {
                        streaming::Fetched& fetched = same->fetched[place];
                        fetched.fault =
                            fetched.next > answer.end ? Fault::kOutOfRange : Fault::kNone;
                        fetched.start = answer.start;
                        fetched.end = answer.end;
                    }
                    count_answer(id, *same);
                });
}

void Fetches::count_answer(std::uint64_t id, Poll& poll) {
    if (--poll.missing == 0) {
        end_round(id);
    }
}

// It is called again when news comes or the time is over.
void Fetches::end_round(std::uint64_t id) {
    Poll& poll = polls_.at(id);
    ++poll.round;
    poll.missing = 0;
    calls_.sets.cancel(poll.alarm);
    if (poll.sets != calls_.sets.all().size()) {
        look(id);
        return;
    }
    std::size_t bytes = 0;
    bool at_once = calls_.sets.now() >= poll.until;
    bool advanced = false;
    for (std::size_t i = 0; i < poll.fetched.size(); ++i) {
        const streaming::Fetched& one = poll.fetched[i];
        bytes += one.batches.size();
        advanced = advanced || one.next != poll.request.fetch.partitions[i].offset;
        at_once = at_once || (one.fault == Fault::kNone ? one.next < one.end
                                                        : one.fault != Fault::kUnavailable);
    }
    if (at_once || bytes >= poll.request.bytes_min) {
        Done done = std::move(poll.done);
        std::vector<streaming::Fetched> fetched = std::move(poll.fetched);
        cancel(id);
        done(std::move(fetched));
        return;
    }
    const MonoMs left = poll.until - calls_.sets.now();
    if (poll.wait == 0 && !advanced) {
        look(id);
    } else if (poll.wait != 0 && left <= kNewsMayBeLostMs) {
        poll.alarm = calls_.sets.after(left, [this, id] { end_round(id); });
    } else {
        const MonoMs pause = poll.wait == 0 ? kTooFewBytesMs : kNewsMayBeLostMs;
        poll.alarm = calls_.sets.after(std::min(left, pause), [this, id] { look(id); });
    }
}

void Fetches::seek(Slot slot, streaming::PartitionId partition, std::uint64_t timestamp,
                   Found found) {
    calls_.call(slot, streaming::Locate{partition, timestamp},
                [this, slot, partition, timestamp,
                 told = std::move(found)](const streaming::Answer& answer) mutable {
                    if (answer.fault != Fault::kNone || answer.number >= answer.end) {
                        told(answer.fault == Fault::kUnknown ? Fault::kUnavailable : answer.fault,
                             answer.end, -1);
                    } else {
                        seek_from(slot, {partition, answer.number, 1}, timestamp, std::move(told));
                    }
                });
}

// The first batch has the record, unless truncation or compaction has taken it. A batch at a time,
// because each is inflated on the loop.
void Fetches::seek_from(Slot slot, streaming::Fetch::From from, std::uint64_t timestamp,
                        Found found) {
    fetch({{{from}}, {slot}}, [this, slot, from, timestamp, told = std::move(found)](
                                  const std::vector<streaming::Fetched>& all) mutable {
        const streaming::Fetched& one = all.front();
        streaming::Offset offset = one.end;
        std::int64_t at = -1;
        const auto read = streaming::read_records(one.batches, [&](const auto& record) {
            if (record.offset >= from.offset &&
                std::cmp_greater_equal(record.timestamp, timestamp)) {
                offset = record.offset;
                at = record.timestamp;
            }
            return at < 0;
        });
        from.offset = std::max(one.next, one.start);
        const Fault fault = one.fault == Fault::kOutOfRange ? Fault::kNone : one.fault;
        if (at < 0 && read && fault == Fault::kNone && from.offset < one.end) {
            seek_from(slot, from, timestamp, std::move(told));
        } else {
            told(read ? fault : Fault::kInvalid, offset, at);
        }
    });
}

}  // namespace causeway::partitions
