#include "gateway/program/cli/command_help.h"

#include <algorithm>
#include <array>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <CLI/CLI.hpp>

#include "core/base/one_line.h"

namespace causeway::root {
namespace {

constexpr std::size_t kTypedBytesMax = 64;

// Each title with its commands. scripts/packaging/man_pages and scripts/released/interface.py
// recognize the titles by their first word.
constexpr std::array kCommandGroups = {
    std::pair("Commands to set up and run a hub", "init serve demo cert migrate completion"),
    std::pair("Commands to keep its settings in files", "apply diff export"),
    std::pair("Commands to watch it", "status top alarm log trace audit usage bench"),
    std::pair("Commands for devices", "product device client shadow job file issuer revocation"),
    std::pair("Commands for messages", "publish subscribe queue topic stream group"),
    std::pair("Commands for routing", "rules sink"),
    std::pair("Commands for access and limits", "token ban quota sealing"),
    std::pair("Commands for clusters and recovery", "cluster backup campus"),
};

// CLI11 treats a group of options as a subcommand without a name.
std::vector<const CLI::App*> commands_below(const CLI::App& app) {
    return app.get_subcommands([](const CLI::App* sub) { return !sub->get_name().empty(); });
}

const CLI::App* command_named(const CLI::App& app, const std::string& name) {
    const std::vector<const CLI::App*> all = commands_below(app);
    const auto found = std::find_if(all.begin(), all.end(),
                                    [&](const CLI::App* sub) { return sub->get_name() == name; });
    return found == all.end() ? nullptr : *found;
}

class GroupedHelp final : public CLI::Formatter {
public:
    // A command that is in no group is listed last, under CLI11's own title.
    std::string make_subcommands(const CLI::App* app, CLI::AppFormatMode mode) const override {
        if (app->get_parent() != nullptr) {
            return CLI::Formatter::make_subcommands(app, mode);
        }
        std::string text;
        std::vector<const CLI::App*> rest = commands_below(*app);
        for (const auto& [title, names] : kCommandGroups) {
            absl::StrAppend(&text, "\n", title, ":\n");
            for (const std::string& name : CLI::detail::split(names, ' ')) {
                if (const CLI::App* command = command_named(*app, name)) {
                    text += make_subcommand(command);
                    std::erase(rest, command);
                }
            }
        }
        text += rest.empty() ? "" : "\nSubcommands:\n";
        for (const CLI::App* command : rest) {
            text += make_subcommand(command);
        }
        return text;
    }
};

// Counts the characters to add, remove, replace or swap with a neighbour (Damerau-Levenshtein).
std::size_t typos_between(const std::string& typed, const std::string& name) {
    std::vector<std::vector<std::size_t>> cost(typed.size() + 1,
                                               std::vector<std::size_t>(name.size() + 1));
    for (std::size_t i = 0; i <= typed.size(); ++i) {
        for (std::size_t j = 0; j <= name.size(); ++j) {
            if (i == 0 || j == 0) {
                cost[i][j] = i + j;
                continue;
            }
            const std::size_t replaced = cost[i - 1][j - 1] + (typed[i - 1] == name[j - 1] ? 0 : 1);
            cost[i][j] = std::min({replaced, cost[i - 1][j] + 1, cost[i][j - 1] + 1});
            if (i > 1 && j > 1 && typed[i - 1] == name[j - 2] && typed[i - 2] == name[j - 1]) {
                cost[i][j] = std::min(cost[i][j], cost[i - 2][j - 2] + 1);
            }
        }
    }
    return cost.back().back();
}

// Collects the suggestions whose names are nearest to what was typed, if any is near enough.
struct NearestNames {
    static constexpr std::size_t kLettersPerTypo = 3;

    std::string typed;
    std::size_t fewest = std::max<std::size_t>(1, typed.size() / kLettersPerTypo);
    std::vector<std::string> suggestions{};

    void consider(const std::string& name, std::string suggestion) {
        const bool abbreviated = typed.size() > 1 && name != typed && name.starts_with(typed);
        const std::size_t typos = abbreviated ? 1 : typos_between(typed, name);
        if (typos < fewest) {
            fewest = typos;
            suggestions.clear();
        }
        if (typos == fewest) {
            suggestions.push_back(std::move(suggestion));
        }
    }
};

// Returns the long flags of `app` and of the subcommands that were typed, without their dashes.
std::set<std::string> flags_along(const CLI::App& app) {
    std::set<std::string> names;
    for (std::vector<const CLI::App*> open{&app}; !open.empty();) {
        const CLI::App* command = open.back();
        open.pop_back();
        for (const CLI::Option* option : command->get_options()) {
            if (!option->get_group().empty()) {  // CLI11 hides an option without a group.
                names.insert(option->get_lnames().begin(), option->get_lnames().end());
            }
        }
        const auto below = command->get_subcommands(
            [](const CLI::App* sub) { return sub->get_name().empty() || sub->parsed(); });
        open.insert(open.end(), below.begin(), below.end());
    }
    return names;
}

// Returns the commands below `parent` that are nearest to `typed`, each quoted after `path`.
std::vector<std::string> nearest_commands(const CLI::App& parent, const std::string& path,
                                          const std::string& typed) {
    NearestNames nearest{typed};
    std::vector<std::string> deeper;  // `causeway why` means `causeway client why`.
    for (const CLI::App* command : commands_below(parent)) {
        const std::string& name = command->get_name();
        nearest.consider(name, absl::StrCat("`", path, " ", name, "`"));
        if (command_named(*command, typed) != nullptr) {
            deeper.push_back(absl::StrCat("`", path, " ", name, " ", typed, "`"));
        }
    }
    const bool is_close = !nearest.suggestions.empty() && nearest.fewest <= 1;
    return deeper.empty() || is_close ? nearest.suggestions : deeper;
}

std::string commands_listing(const CLI::App& parent, const std::string& path) {
    return absl::StrCat(GroupedHelp().make_subcommands(&parent, CLI::AppFormatMode::Normal), "\n`",
                        path, " --help` says more.\n");
}

std::string unknown_command_text(const CLI::App& parent, const std::string& path,
                                 const std::string& word) {
    const std::string typed = first_words(word, kTypedBytesMax);
    const auto nearest = nearest_commands(parent, path, absl::AsciiStrToLower(typed));
    const std::string text = absl::StrCat(path, ": unknown command '", typed, "'\n");
    return nearest.empty() ? text + commands_listing(parent, path)
                           : absl::StrCat(text, "Did you mean ", absl::StrJoin(nearest, " or "),
                                          "?\n`", path, " --help` lists the commands.\n");
}

}  // namespace

void group_commands(CLI::App& app) { app.formatter(std::make_shared<GroupedHelp>()); }

std::string explain_command(const CLI::App& app, std::span<char* const> words) {
    const CLI::App* parent = &app;
    std::string path = app.get_name();
    for (std::size_t i = 0; i < words.size() && parent->get_require_subcommand_min() != 0; ++i) {
        const std::string word = words[i];
        if (word.starts_with('-')) {
            const CLI::Option* option = app.get_option_no_throw(word.substr(0, word.find('=')));
            if (option == nullptr) {
                break;  // The next word may be its value, so it is not called a command.
            }
            i += option->get_items_expected_min() != 0 && word.find('=') == std::string::npos ? 1
                                                                                              : 0;
        } else if (const CLI::App* command = command_named(*parent, word)) {
            parent = command;
            path += " " + word;
        } else {
            return unknown_command_text(*parent, path, word);
        }
    }
    if (parent->get_require_subcommand_min() == 0 || !parent->get_subcommands().empty()) {
        return "";
    }
    return path + ": a subcommand is required\n" + commands_listing(*parent, path);
}

std::string suggest_flags(const CLI::App& app) {
    const std::set<std::string> flags = flags_along(app);
    std::string text;
    for (const std::string& word : app.remaining(true)) {
        const std::string typed = first_words(word.substr(0, word.find('=')), kTypedBytesMax);
        if (!typed.starts_with("--") || flags.contains(typed.substr(2))) {
            continue;
        }
        NearestNames nearest{absl::AsciiStrToLower(typed.substr(2))};
        for (const std::string& flag : flags) {
            nearest.consider(flag, "--" + flag);
        }
        if (!nearest.suggestions.empty()) {
            absl::StrAppend(&text, "Did you mean ", absl::StrJoin(nearest.suggestions, " or "),
                            " instead of ", typed, "?\n");
        }
    }
    return text;
}

}  // namespace causeway::root
