#include "gateway/access/history/history.h"

#include <algorithm>
#include <array>
#include <limits>
#include <numeric>

#include "core/base/hash.h"

namespace causeway::history {

std::string_view cut_to(std::string_view text, std::size_t bytes_max) {
    std::size_t size = std::min(text.size(), bytes_max);
    while (size != 0 && size < text.size() && (text[size] & 0xC0) == 0x80) {
        --size;
    }
    return text.substr(0, size);
}

struct History::Record {
    // In the order in which they get room.
    enum Field : std::uint8_t { kAddress, kClientId, kName, kDetail, kMatched, kFields };

    std::uint64_t first_ms = 0;
    std::uint64_t time_ms = 0;
    std::uint64_t first_epoch = 0;
    std::uint64_t epoch = 0;
    std::string_view listener;
    std::uint32_t count = 1;
    Kind kind{};
    Cause cause{};
    std::uint8_t code = 0;
    bool client_id_cut : 1 = false;
    bool detail_cut : 1 = false;
    bool denial : 1 = false;
    bool second : 1 = false;  // it is under another key too
    Client client;
    auth::Objection objection;
    std::array<std::uint8_t, kFields + 1> starts{};
    std::array<char, 194> texts{};

    Record() = default;
    explicit Record(const Note& note)
        : first_ms(note.time_ms),
          time_ms(note.time_ms),
          first_epoch(note.epoch),
          epoch(note.epoch),
          listener(note.listener),
          kind(note.kind),
          cause(note.cause),
          code(note.code),
          client_id_cut(note.client_id.size() > kIdBytesMax),
          denial(note.is_denial()),
          client(note.client),
          objection(note.objection) {
        put(kAddress, note.address);
        put(kClientId, note.client_id);
        put(kName, note.name == note.client_id ? std::string_view{} : note.name);
        put(kDetail, note.detail);
        detail_cut = text(kDetail).size() < note.detail.size();
        // A part of a filter would stand for other topics.
        const bool fits = note.matched.size() <= room_for(kMatched);
        put(kMatched, fits ? note.matched : std::string_view{});
    }

    [[nodiscard]] std::size_t room_for(Field field) const {
        return std::min(kIdBytesMax, texts.size() - starts[field]);
    }

    void put(Field field, std::string_view value) {
        const std::size_t size = cut_to(value, room_for(field)).size();
        std::copy_n(value.begin(), size, texts.begin() + starts[field]);
        starts[field + 1] = static_cast<std::uint8_t>(starts[field] + size);
    }

    [[nodiscard]] std::string_view text(Field field) const {
        return {texts.data() + starts[field], texts.data() + starts[field + 1]};
    }

    [[nodiscard]] bool repeats(const Record& old) const {
        return time_ms - old.time_ms <= kFoldMs && kind == old.kind && cause == old.cause &&
               code == old.code && listener == old.listener && starts == old.starts &&
               texts == old.texts && client == old.client && objection == old.objection &&
               old.count <= std::numeric_limits<std::uint32_t>::max() - count;
    }

    [[nodiscard]] bool begins_with(std::string_view prefix) const {
        return text(kClientId).starts_with(prefix) || text(kName).starts_with(prefix) ||
               text(kAddress).starts_with(prefix);
    }

    [[nodiscard]] Event event() const {
        Event made;
        made.kind = kind;
        made.cause = cause;
        made.code = code;
        made.client_id = text(kClientId);
        made.name = text(kName);
        made.detail = text(kDetail);
        made.address = text(kAddress);
        made.listener = listener;
        made.epoch = epoch;
        made.time_ms = time_ms;
        made.first_epoch = first_epoch;
        made.first_ms = first_ms;
        made.count = count;
        made.client_id_cut = client_id_cut;
        made.detail_cut = detail_cut;
        made.client = client;
        made.objection = objection;
        made.matched = text(kMatched);
        return made;
    }
};

// What choosing a place needs stands apart from the records, in few lines of the cache.
struct History::Shelf {
    static constexpr std::size_t kPlaces = 32;

    std::size_t used = 0;
    std::uint64_t forgotten_ms = 0;
    std::array<std::uint8_t, kPlaces> by_age{};  // places, the oldest first
    std::array<std::uint8_t, kPlaces> causes{};
    std::array<std::uint64_t, kPlaces> keys{};
    // For a denial, a hash of its device or else of its client. 0: the event is no denial.
    std::array<std::uint32_t, kPlaces> senders{};
    std::array<Record, kPlaces> records;

    Shelf() { std::iota(by_age.begin(), by_age.end(), std::uint8_t{0}); }

    // The oldest place of the most frequent cause, of those for which `counts` holds.
    template <typename Counts>
    [[nodiscard]] std::size_t most_dispensable(Counts counts) const {
        std::array<std::uint8_t, kCauses> of_cause{};
        std::uint8_t most = 0;
        for (std::size_t place = 0; place < used; ++place) {
            if (counts(place)) {
                most = std::max(most, ++of_cause[causes[place]]);
            }
        }
        return *std::find_if(by_age.begin(), by_age.end(), [&](std::size_t place) {
            return counts(place) && of_cause[causes[place]] == most;
        });
    }

    void make_newest(std::size_t place) {
        auto* const at = std::find(by_age.data(), by_age.data() + used, place);
        std::rotate(at, at + 1, by_age.data() + used);
    }

    template <typename Counts>
    [[nodiscard]] std::size_t count_places(Counts counts) const {
        std::size_t found = 0;
        for (std::size_t place = 0; place < used; ++place) {
            found += counts(place) ? 1 : 0;
        }
        return found;
    }

    // Effect: frees a place for a new event, and returns it.
    std::size_t free_place(std::uint64_t key, std::uint32_t sender) {
        const auto of_key = [&](std::size_t at) { return keys[at] == key; };
        const auto of_sender = [&](std::size_t at) { return sender != 0 && senders[at] == sender; };
        const auto of_both = [&](std::size_t at) { return of_key(at) && of_sender(at); };
        if (count_places(of_both) >= kDenialsOfClientMax) {
            return most_dispensable(of_both);
        }
        if (count_places(of_key) >= kEventsOfKeyMax) {
            return most_dispensable(of_key);
        }
        if (used < kPlaces) {
            return used++;
        }
        // A device may come back under a new client id each time.
        const std::size_t place = count_places(of_sender) >= kDenialsOfClientMax
                                      ? most_dispensable(of_sender)
                                      : most_dispensable([](std::size_t) { return true; });
        forgotten_ms = std::max(forgotten_ms, records[place].time_ms);
        return place;
    }

    void add(std::uint64_t key, const Record& record, std::uint32_t sender) {
        for (std::size_t at = 0; at < used; ++at) {
            if (Record& old = records[at]; keys[at] == key && record.repeats(old)) {
                old.count += record.count;
                old.time_ms = record.time_ms;
                old.epoch = record.epoch;
                make_newest(at);
                return;
            }
        }
        const std::size_t place = free_place(key, sender);
        keys[place] = key;
        senders[place] = sender;
        causes[place] = static_cast<std::uint8_t>(record.cause);
        records[place] = record;
        make_newest(place);
    }
};

History::History(std::size_t events_max, std::uint64_t seed)
    : shelves_((events_max + Shelf::kPlaces - 1) / Shelf::kPlaces), seed_(seed) {}

History::~History() = default;

void History::add(const Note& note, std::uint32_t count) {
    if (shelves_.empty()) {
        return;
    }
    Record record(note);
    record.count = count;
    const std::string_view id = note.client_id.empty() ? note.name : note.client_id;
    const std::string_view key = id.empty() ? note.address : id;
    const std::string_view owner = note.name.empty() ? key : note.name;
    const auto sender = static_cast<std::uint32_t>(record.denial ? hash64(owner, seed_) | 1U : 0);
    file(key, record, sender);
    if (owner != key) {
        record.second = true;
        file(owner, record, sender);
    }
}

void History::file(std::string_view key, const Record& record, std::uint32_t sender) {
    const std::uint64_t hash = hash64(key, seed_);
    std::unique_ptr<Shelf>& shelf = shelves_[hash % shelves_.size()];
    if (shelf == nullptr) {
        shelf = std::make_unique<Shelf>();
        ++shelves_used_;
    }
    shelf->add(hash, record, sender);
}

void History::forget(const std::set<std::string, std::less<>>& names) {
    for (std::unique_ptr<Shelf>& shelf : shelves_) {
        const auto is_named = [&](std::size_t place) {
            const Record& record = shelf->records[place];
            return names.contains(record.text(Record::kClientId)) ||
                   names.contains(record.text(Record::kName));
        };
        if (shelf == nullptr || shelf->count_places(is_named) == 0) {
            continue;
        }
        auto kept = std::make_unique<Shelf>();
        kept->forgotten_ms = shelf->forgotten_ms;
        for (std::size_t rank = 0; rank < shelf->used; ++rank) {
            if (const std::size_t place = shelf->by_age[rank]; !is_named(place)) {
                kept->add(shelf->keys[place], shelf->records[place], shelf->senders[place]);
            }
        }
        shelf = std::move(kept);
    }
}

std::vector<Event> History::of(std::string_view key) const {
    std::vector<Event> events;
    const std::uint64_t hash = hash64(key, seed_);
    const Shelf* shelf = shelves_.empty() ? nullptr : shelves_[hash % shelves_.size()].get();
    for (std::size_t rank = shelf == nullptr ? 0 : shelf->used; rank > 0; --rank) {
        if (const std::size_t place = shelf->by_age[rank - 1]; shelf->keys[place] == hash) {
            events.push_back(shelf->records[place].event());
        }
    }
    return events;
}

std::uint64_t History::forgotten_ms(std::string_view key) const {
    if (shelves_.empty()) {
        return std::numeric_limits<std::uint64_t>::max();
    }
    const Shelf* shelf = shelves_[hash64(key, seed_) % shelves_.size()].get();
    return shelf == nullptr ? 0 : shelf->forgotten_ms;
}

std::vector<Event> History::refusals(std::string_view prefix, std::size_t limit) const {
    return newest([](const Record& one) { return one.kind == Kind::kRefused; }, prefix, limit);
}

std::vector<Event> History::denials(std::string_view prefix, std::size_t limit) const {
    return newest([](const Record& one) -> bool { return one.denial; }, prefix, limit);
}

std::vector<Event> History::newest(bool (*wanted)(const Record&), std::string_view prefix,
                                   std::size_t limit) const {
    std::vector<const Record*> found;
    for (const auto& shelf : shelves_) {
        for (std::size_t place = 0; shelf != nullptr && place < shelf->used; ++place) {
            const Record& record = shelf->records[place];
            if (wanted(record) && !record.second && record.begins_with(prefix)) {
                found.push_back(&record);
            }
        }
    }
    std::vector<const Record*> kept(std::min(limit, found.size()));
    std::partial_sort_copy(
        found.begin(), found.end(), kept.begin(), kept.end(),
        [](const Record* a, const Record* b) { return a->time_ms > b->time_ms; });
    std::vector<Event> events;
    events.reserve(kept.size());
    for (const Record* record : kept) {
        events.push_back(record->event());
    }
    return events;
}

std::size_t History::memory_bytes() const { return shelves_used_ * sizeof(Shelf); }

}  // namespace causeway::history
