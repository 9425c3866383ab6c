#include "gateway/program/apply/report.h"

#include <array>

#include "core/base/concat.h"

namespace causeway::apply {
namespace {

struct ActionWords {
    std::string_view planned;
    std::string_view done;
};
constexpr std::array<ActionWords, 3> kActionWords{
    {{"create", "created"}, {"change", "changed"}, {"remove", "removed"}}};

const ActionWords& words_of(Action action) {
    return kActionWords.at(static_cast<std::size_t>(action));
}

Json key_texts(const std::vector<Key>& keys) {
    Json texts = Json::array();
    for (const Key& key : keys) {
        texts.push_back(key.text());
    }
    return texts;
}

}  // namespace

std::string plan_text(const Plan& plan) {
    std::string text;
    for (const Step& step : plan.steps) {
        for (const Change& change : step.changes) {
            append_all(text, words_of(change.action).planned, " ", change.key.text(), "\n");
            for (const std::string& detail : change.details) {
                append_all(text, "    ", detail, "\n");
            }
        }
        for (const std::string& risk : step.risks) {
            append_all(text, "    needs a confirmation: ", risk, "\n");
        }
    }
    for (const Key& key : plan.released) {
        append_all(text, "release ", key.text(), ", which stays as it is\n");
    }
    for (const Key& key : plan.leftovers) {
        append_all(text, "keep ", key.text(),
                   ", which has left the folder; --prune removes it, and --release forgets it\n");
    }
    for (const std::string& note : plan.notes) {
        append_all(text, "note: ", note, "\n");
    }
    return text;
}

std::string done_text(const Step& step) {
    std::string text;
    for (const Change& change : step.changes) {
        append_all(text, words_of(change.action).done, " ", change.key.text(), "\n");
    }
    return text;
}

std::string summary_text(const Plan& plan, std::size_t taken) {
    std::array<std::size_t, kActionWords.size()> done{};
    std::size_t open = 0;
    for (std::size_t i = 0; i < plan.steps.size(); ++i) {
        for (const Change& change : plan.steps[i].changes) {
            ++(i < taken ? done.at(static_cast<std::size_t>(change.action)) : open);
        }
    }
    std::string text;
    for (std::size_t i = 0; i < done.size(); ++i) {
        append_all(text, done.at(i), " ", kActionWords.at(i).done, ", ");
    }
    return concat(text, plan.unchanged.size() + plan.leftovers.size() + plan.released.size(),
                  " left alone", open == 0 ? "" : concat(", ", open, " still to do"), ".\n");
}

Json report_json(const Plan& plan, std::size_t taken) {
    Json json{{"folder", plan.folder},
              {"changes", Json::array()},
              {"risks", Json::array()},
              {"unchanged", key_texts(plan.unchanged)},
              {"leftovers", key_texts(plan.leftovers)},
              {"released", key_texts(plan.released)},
              {"notes", plan.notes}};
    for (std::size_t i = 0; i < plan.steps.size(); ++i) {
        for (const Change& change : plan.steps[i].changes) {
            json["changes"].push_back({{"object", change.key.text()},
                                       {"action", words_of(change.action).planned},
                                       {"details", change.details},
                                       {"done", i < taken}});
        }
        for (const std::string& risk : plan.steps[i].risks) {
            json["risks"].push_back(risk);
        }
    }
    return json;
}

}  // namespace causeway::apply
