// `causeway rules convert`: docs/rules/converting-rules.md.
#include <filesystem>
#include <iostream>
#include <map>
#include <memory>

#include <CLI/CLI.hpp>

#include "core/base/one_line.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/saved_lists.h"
#include "gateway/program/cli/shared/terminal.h"
#include "rules/convert/convert.h"

namespace causeway::root {
namespace {

struct ConvertArguments {
    std::string from;
    std::string file;
};

void print_conversion_notes(const std::string& subject, const std::vector<rules::Note>& notes) {
    const Terminal terminal(2);
    std::cerr << one_line(subject) << "\n";
    for (const rules::Note& note : notes) {
        const std::string label = "  " + std::string(rules::name(note.kind)) + ": ";
        const bool grave = note.kind >= rules::Note::Kind::kDiffers;
        std::cerr << (grave ? terminal.paint(label, Colour::kRed) : label) << one_line(note.text)
                  << "\n";
    }
}

int convert_rules(const ConvertArguments& arguments) {
    const auto input = read_input(arguments.file);
    if (!input) {
        return print_error(input.error());
    }
    const std::map<std::string, rules::Dialect> dialects = {{"emqx", rules::Dialect::kEmqx},
                                                            {"aws", rules::Dialect::kAws},
                                                            {"tencent", rules::Dialect::kTencent},
                                                            {"aliyun", rules::Dialect::kAliyun}};
    const bool piped = arguments.file == "-";
    const auto made =
        rules::convert(dialects.at(arguments.from), *input,
                       piped ? "" : std::filesystem::path(arguments.file).stem().string());
    if (!made) {
        std::cerr << (piped ? "the standard input" : arguments.file) << ": "
                  << one_line(made.error().message) << "\n";
        return 2;
    }
    std::cout << made->file << std::flush;
    std::size_t written = 0;
    for (const rules::ConvertedRule& rule : made->rules) {
        written += rule.written ? 1 : 0;
        print_conversion_notes(rule.id + (rule.written ? "" : " is left out"), rule.notes);
    }
    print_conversion_notes("the input as a whole", made->notes);
    std::cerr << written << " of " << made->rules.size() << " rules converted\n";
    return made->complete() ? 0 : 1;
}

}  // namespace

void add_rules_convert_command(CLI::App& rules, int& exit_code) {
    auto arguments = std::make_shared<ConvertArguments>();
    CLI::App* command = rules.add_subcommand(
        "convert",
        "Write a rule file from statements or an export of EMQX, AWS IoT, Tencent or Aliyun");
    command->add_option("--from", arguments->from, "The product that it was written for")
        ->required()
        ->transform(CLI::IsMember({"emqx", "aws", "tencent", "aliyun"}, CLI::ignore_case));
    command->add_option("FILE", arguments->file, "SQL, JSON, YAML, HOCON or Terraform; - for stdin")
        ->required();
    command->footer(
        "Prints the rule file; what was changed goes to standard error.\n"
        "Exit code: 0 all is converted, 1 something is missing or means something else, 2 it "
        "cannot be read.\n"
        "Example:\n"
        "  causeway rules convert --from emqx cluster.hocon > rules/from-emqx.json");
    command->callback([arguments, &exit_code] { exit_code = convert_rules(*arguments); });
}

}  // namespace causeway::root
