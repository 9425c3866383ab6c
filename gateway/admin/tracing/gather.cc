#include "gateway/admin/tracing/gather.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

namespace causeway::tracing {
namespace {

// The first messages of all nodes' hits. Each node's keep their order.
std::vector<std::uint64_t> first_hits(const std::vector<Witness>& witnesses, Ask ask,
                                      std::size_t limit) {
    std::multimap<std::int64_t, std::uint64_t> all;
    for (const Witness& witness : witnesses) {
        if (!witness.said) {
            continue;
        }
        for (const Hit& hit : witness.said->hits) {
            const std::int64_t at_us = hit.at_us - witness.ahead_us;
            all.emplace(ask == Ask::kNewest ? -at_us : at_us, hit.message);
        }
    }
    std::vector<std::uint64_t> messages;
    std::set<std::uint64_t> known;
    for (auto at = all.begin(); at != all.end() && messages.size() < limit; ++at) {
        if (known.insert(at->second).second) {
            messages.push_back(at->second);
        }
    }
    return messages;
}

// The place of a node that is silent stays. Those of rings that are gone drift to the end.
void move_to(Cursor& cursor, Place place, std::size_t nodes) {
    std::erase_if(cursor, [&place](const Place& one) { return one.ring == place.ring; });
    cursor.insert(cursor.begin(), place);
    cursor.resize(std::min({cursor.size(), 4 * nodes, kPlacesMax}));
}

struct Gathering : std::enable_shared_from_this<Gathering> {
    AskAll ask_all;
    Question question;
    std::int64_t since_us = 0;
    absl::AnyInvocable<void(Page)> take;
    std::vector<Witness> finders;
    std::vector<std::uint64_t> wanted;
    std::set<std::uint64_t> settled;  // told, or not meant
    Page page;

    void ask(const Question& what, void (Gathering::*then)(const std::vector<Witness>&)) {
        ask_all(what, [self = shared_from_this(), then](const std::vector<Witness>& witnesses) {
            self->note_gaps(witnesses);
            ((*self).*then)(witnesses);
        });
    }

    void note_gaps(const std::vector<Witness>& witnesses) {
        for (Gap& gap : gaps_of_list(witnesses, since_us)) {
            if (std::none_of(page.gaps.begin(), page.gaps.end(), [&gap](const Gap& known) {
                    return known.node == gap.node && known.why == gap.why;
                })) {
                page.gaps.push_back(std::move(gap));
            }
        }
    }

    void on_found(const std::vector<Witness>& witnesses) {
        finders = witnesses;
        wanted = first_hits(finders, question.ask, question.limit);
        settled.insert(wanted.begin(), wanted.end());
        const Filter& filter = question.filter;
        if (question.ask == Ask::kChanged && filter.needs_beginning() && !wanted.empty()) {
            ask({Ask::kNewest,
                 {filter.trace, filter.client, filter.topic, wanted, {}, filter.among_traces}},
                &Gathering::on_sifted);
        } else {
            ask_for_steps();
        }
    }

    void on_sifted(const std::vector<Witness>& witnesses) {
        const auto meant = first_hits(witnesses, Ask::kNewest, wanted.size());
        std::erase_if(wanted,
                      [&meant](std::uint64_t id) { return std::ranges::count(meant, id) == 0; });
        ask_for_steps();
    }

    void ask_for_steps() {
        if (wanted.empty()) {
            on_steps({});
        } else {
            ask({Ask::kSteps, {.messages = wanted}}, &Gathering::on_steps);
        }
    }

    void on_steps(const std::vector<Witness>& witnesses) {
        std::size_t told = wanted.size();
        for (const Witness& witness : witnesses) {
            told = witness.said ? std::min(told, witness.said->records.size()) : told;
        }
        for (std::size_t at = 0; at < wanted.size(); ++at) {
            if (at >= told) {
                settled.erase(wanted[at]);
            } else if (auto story = tell(witnesses, at)) {
                page.stories.push_back(std::move(*story));
            }
        }
        std::ranges::stable_sort(page.stories, std::greater{}, &Story::began_us);
        page.next = question.cursor;
        for (const Witness& finder : finders) {
            if (finder.said) {
                advance(*finder.said);
            }
        }
        if (question.ask == Ask::kChanged) {
            page.changed = page.next;
        }
        take(std::move(page));
    }

    void advance(const Testimony& said) {
        const bool newest = question.ask == Ask::kNewest;
        const auto open = std::find_if(said.hits.begin(), said.hits.end(), [this](const Hit& hit) {
            return !settled.contains(hit.message);
        });
        std::uint64_t number = newest ? 0 : said.number;
        if (open != said.hits.end()) {
            number = newest ? open->number + 1 : open->number - 1;
        } else if (said.more && !said.hits.empty()) {
            number = said.hits.back().number;
        }
        page.more = page.more || said.more || open != said.hits.end();
        move_to(page.next, {said.ring, number}, finders.size());
        move_to(page.changed, {said.ring, said.number}, finders.size());
    }
};

}  // namespace

void gather(AskAll ask_all, Question question, std::int64_t since_us,
            absl::AnyInvocable<void(Page)> take) {
    const auto gathering = std::make_shared<Gathering>();
    gathering->ask_all = std::move(ask_all);
    gathering->question = std::move(question);
    gathering->since_us = since_us;
    gathering->take = std::move(take);
    gathering->ask(gathering->question, &Gathering::on_found);
}

}  // namespace causeway::tracing
