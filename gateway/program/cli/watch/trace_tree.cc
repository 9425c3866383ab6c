#include "gateway/program/cli/watch/trace_tree.h"

#include <algorithm>
#include <sstream>

#include "gateway/admin/tracing/story_text.h"
#include "gateway/http/time_text.h"
#include "gateway/program/cli/shared/display.h"

namespace causeway::root {
namespace {

using display::cell;

std::string trace_times(const std::string& after, const std::string& delay) {
    const auto column = [](const std::string& text) {
        constexpr std::size_t kWidth = 11;
        return std::string(kWidth - std::min(text.size(), kWidth - 1), ' ') + text;
    };
    return column(after) + column(delay) + "  ";
}

// Of `durable` each node's time matters. Other steps of replicas need only say where they were.
std::string trace_nodes(const nlohmann::json& step) {
    std::string text;
    for (const nlohmann::json& seen : step.at("nodes")) {
        const bool first = text.empty();
        text.append(first ? "" : ", ").append(cell(seen, "node"));
        if (!first && step.at("step") == "durable" && !seen.contains("replayed")) {
            text.append(" +").append(tracing::delay_text(seen.at("after_us").get<std::int64_t>() -
                                                         step.at("after_us").get<std::int64_t>()));
        }
    }
    return text;
}

std::string trace_line(const nlohmann::json& step, const std::string& twig,
                       const Terminal& terminal) {
    const std::string text = cell(step, "text");
    const std::string delay =
        step.at("cause").is_null() ? "" : "+" + tracing::delay_text(step.at("delay_us"));
    return (step.contains("replayed")
                ? trace_times("?", "")
                : trace_times(tracing::delay_text(step.at("after_us")), delay)) +
           twig + (step.at("outcome") == "failed" ? terminal.paint(text, Colour::kRed) : text) +
           "  [" + trace_nodes(step) + "]\n";
}

void put_trace_steps(const nlohmann::json& steps, const Terminal& terminal, std::ostream& out) {
    const auto together = [&steps](std::size_t a, std::size_t b) {
        return std::max(a, b) < steps.size() && steps[a].at("branch") == steps[b].at("branch") &&
               steps[a].at("subject") == steps[b].at("subject");
    };
    for (std::size_t at = 0; at < steps.size(); ++at) {
        const nlohmann::json& step = steps[at];
        if (step.value("branch", "").empty()) {
            out << trace_line(step, "", terminal);
            continue;
        }
        const bool last = together(at, steps.size() - 1);
        if (at == 0 || !together(at, at - 1)) {
            out << trace_times("", "") << (last ? "└─ " : "├─ ") << cell(step, "branch") << " "
                << cell(step, "subject") << "\n";
        }
        const std::string stem = last ? "   " : "│  ";
        out << trace_line(step, stem + (together(at, at + 1) ? "├─ " : "└─ "), terminal);
    }
}

}  // namespace

std::string trace_tree(const nlohmann::json& story, const Terminal& terminal) {
    std::ostringstream out;
    out << "message " << cell(story, "id") << " at " << api::time_text(story.at("at_ms"));
    if (story.contains("topic")) {
        out << (story.value("client", "").empty() ? "" : " from " + cell(story, "client")) << " to "
            << cell(story, "topic") << ", QoS " << cell(story, "qos") << ", "
            << display::counted(story.at("payload_bytes"), "byte");
    }
    const Colour unfinished = story.at("state") == "failed" ? Colour::kRed : Colour::kYellow;
    out << "\n"
        << terminal.paint(cell(story, "verdict"),
                          story.at("state") == "done" ? Colour::kGreen : unfinished)
        << "\n";
    put_trace_steps(story.at("steps"), terminal, out);
    for (const nlohmann::json& gap : story.at("gaps")) {
        out << terminal.paint("gap: " + cell(gap, "text"), Colour::kYellow) << "\n";
    }
    for (const nlohmann::json& note : story.at("notes")) {
        out << "note: " << display::harmless_lines(note.get<std::string>(), "") << "\n";
    }
    return out.str();
}

}  // namespace causeway::root
