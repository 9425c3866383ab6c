// `causeway completion bash|zsh|fish`: a script that knows every subcommand and option, made from
// the command line's own description, so that it cannot be behind it. For names it asks the hub.
#include <iostream>
#include <iterator>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <absl/strings/str_join.h>
#include <CLI/CLI.hpp>

#include "gateway/program/cli/setup/completion_names.h"
#include "gateway/program/cli/shared/commands.h"

namespace causeway::root {
namespace {

struct Words {
    std::string path;  // "rules check"
    std::set<std::string> words;
};

// To CLI11 a group of options is a subcommand without a name.
void add_words(const CLI::App& app, std::set<std::string>& words) {
    for (const CLI::App* sub : app.get_subcommands([](const CLI::App*) { return true; })) {
        if (sub->get_name().empty()) {
            add_words(*sub, words);
        } else {
            words.insert(sub->get_name());
        }
    }
    for (const CLI::Option* option : app.get_options()) {
        for (const std::string& name : option->get_lnames()) {
            words.insert("--" + name);
        }
    }
}

void collect(const CLI::App& app, const std::string& path, std::vector<Words>& out) {
    out.push_back({path, {}});
    add_words(app, out.back().words);
    const auto is_named = [](const CLI::App* sub) { return !sub->get_name().empty(); };
    for (const CLI::App* sub : app.get_subcommands(is_named)) {
        collect(*sub, path.empty() ? sub->get_name() : path + " " + sub->get_name(), out);
    }
}

std::string quoted_command(const Words& one) {
    return one.path.empty() ? "causeway" : "'causeway " + one.path + "'";
}

// The words that are subcommands decide; files are completed beside the options.
std::string bash_script(const std::vector<Words>& all) {
    std::string out =
        "# bash completion of causeway: eval \"$(causeway completion bash)\"\n"
        "_causeway() {\n"
        "    local path=\"\" word words=\"\"\n"
        "    COMPREPLY=()\n"
        "    while IFS= read -r word; do\n"
        "        COMPREPLY+=(\"${2-}$word\")\n"
        "    done < <(printf %s \"${COMP_LINE:0:COMP_POINT}\" |\n"
        "             command \"${1:-causeway}\" completion bash --names 2>/dev/null)\n"
        "    ((${#COMPREPLY[@]})) && return\n"
        "    for word in \"${COMP_WORDS[@]:1:COMP_CWORD-1}\"; do\n"
        "        case \"$path $word\" in\n";
    for (const Words& one : all) {
        if (!one.path.empty()) {
            out += "            \" " + one.path + "\") path=\" " + one.path + "\" ;;\n";
        }
    }
    out +=
        "        esac\n"
        "    done\n"
        "    case \"$path\" in\n";
    for (const Words& one : all) {
        out += "        \"" + std::string(one.path.empty() ? "" : " ") + one.path + "\") words=\"" +
               absl::StrJoin(one.words, " ") + "\" ;;\n";
    }
    out +=
        "    esac\n"
        "    COMPREPLY=($(compgen -W \"$words\" -- \"${COMP_WORDS[COMP_CWORD]}\"))\n"
        "}\n"
        "complete -o default -F _causeway causeway\n";
    return out;
}

// Works both as the file _causeway in $fpath and through eval.
std::string zsh_script(const std::vector<Words>& all) {
    std::string out =
        "#compdef causeway\n"
        "_causeway() {\n"
        "    local at=causeway word\n"
        "    local -A after=(\n";
    for (const Words& one : all) {
        out += "        " + quoted_command(one) + " '" + absl::StrJoin(one.words, " ") + "'\n";
    }
    return out +
           "    )\n"
           "    for word in ${words[2,CURRENT-1]}; do\n"
           "        word=\"$at $word\"\n"
           "        [[ -n ${after[$word]} ]] && at=$word\n"
           "    done\n"
           "    local -a names=(${(f)\"$(print -rn -- \"${words[1,CURRENT]}\" |\n"
           "                            command ${words[1]} completion zsh --names "
           "2>/dev/null)\"})\n"
           "    compadd -a names && return\n"
           "    local -a offered=(${=after[$at]})\n"
           "    [[ $PREFIX == -* ]] || offered=(${offered:#-*})\n"
           "    compadd -a offered || _files\n"
           "}\n"
           "if [[ ${funcstack[1]} == _causeway ]]; then\n"
           "    _causeway \"$@\"\n"
           "else\n"
           "    compdef _causeway causeway\n"
           "fi\n";
}

std::string fish_script(const std::vector<Words>& all) {
    std::string out =
        "# fish completion of causeway: causeway completion fish | source\n"
        "function __causeway_at\n"
        "    set -l known";
    for (const Words& one : all) {
        out += " " + quoted_command(one);
    }
    out +=
        "\n"
        "    set -l at causeway\n"
        "    for word in (commandline -opc)\n"
        "        contains -- \"$at $word\" $known; and set at \"$at $word\"\n"
        "    end\n"
        "    test $at = $argv[1]\n"
        "end\n"
        "function __causeway_ask\n"
        "    command -q causeway; or return\n"
        "    set -g __causeway_names (printf %s (commandline -cp | string collect) |\n"
        "                             command causeway completion fish --names 2>/dev/null)\n"
        "    set -q __causeway_names[1]\n"
        "end\n"
        "complete -c causeway -n __causeway_ask -f -a '$__causeway_names'\n";
    for (const Words& one : all) {
        for (const std::string& word : one.words) {
            const bool option = word.starts_with("--");
            out += "complete -c causeway -n \"__causeway_at " + quoted_command(one) + "\" " +
                   (option ? "-l " + word.substr(2) : "-f -a " + word) + "\n";
        }
    }
    return out;
}

}  // namespace

void add_completion_command(CLI::App& app, int& exit_code) {
    auto shell = std::make_shared<std::string>();
    CLI::App* command = app.add_subcommand("completion", "Print a completion script for a shell");
    command->add_option("SHELL", *shell, "bash, zsh or fish")
        ->required()
        ->check(CLI::IsMember({"bash", "zsh", "fish"}));
    const CLI::Option* names = command->add_flag("--names")->description(
        "For the script: the hub's names that complete the line on standard input");
    command->footer("Example: eval \"$(causeway completion bash)\"");
    command->callback([&app, shell, names, &exit_code] {
        if (names->count() != 0) {
            const std::string typed(std::istreambuf_iterator<char>(std::cin), {});
            return print_hub_names(app, typed, *shell == "bash");
        }
        std::vector<Words> all;
        collect(app, "", all);
        if (*shell == "fish") {
            std::cout << fish_script(all);
        } else {
            std::cout << (*shell == "zsh" ? zsh_script(all) : bash_script(all));
        }
        exit_code = 0;
    });
}

}  // namespace causeway::root
