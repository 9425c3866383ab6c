// A subcommand whose options fill the request of a Call. Queues, topics and streams have such.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <CLI/CLI.hpp>

#include "gateway/program/cli/shared/queue_call.h"

namespace causeway::root::queue_cli {

// How the text of an option changes its member of the request.
struct Form {
    const char* name;
    const char* expected;
    bool (*put)(const std::string& text, Json& member);  // false: it is not as expected
    bool repeats = false;
};

inline bool put_text(const std::string& text, Json& member) {
    member = text;
    return true;
}

// An empty shell variable must not turn a filter into none.
inline bool put_word(const std::string& text, Json& member) {
    return !text.empty() && put_text(text, member);
}

inline bool put_item(const std::string& text, Json& member) {
    member.push_back(text);
    return true;
}

inline bool put_number(const std::string& text, Json& member) {
    std::uint64_t number = 0;
    const bool read = !text.starts_with('-') && CLI::detail::lexical_cast(text, number);
    member = number;
    return read;
}

inline bool put_duration(const std::string& text, Json& member) {
    const auto seconds = seconds_of(text);
    member = seconds.value_or(0);
    return seconds.has_value() || put_number(text, member);
}

// The hub parses the time, by its own clock. Short numbers are refused: they would mean 1970.
inline bool put_time(const std::string& text, Json& member) {
    constexpr std::size_t kDigitsOfMs = 13;
    return put_number(text, member) ? text.size() == kDigitsOfMs : put_word(text, member);
}

inline constexpr Form kText{"TEXT", "", put_text};
inline constexpr Form kWord{"TEXT", "at least one character", put_word};
inline constexpr Form kItems{"TEXT", "", put_item, true};
inline constexpr Form kNumber{"UINT", "a whole number", put_number};
inline constexpr Form kTime{
    "TIME", "how long ago, such as 10m, or a time such as 2026-03-01T12:00:00Z", put_time};

struct Verb {
    CLI::App* app;
    Call* call;  // the callback of `app` owns it

    CLI::Option* into(Json& object, const std::string& flag, const std::string& key, Form form,
                      const std::string& help) const {
        const auto put = [&object, flag, key, form](const CLI::results_t& texts) {
            for (const std::string& text : texts) {
                if (!form.put(text, object[key])) {
                    throw CLI::ValidationError(
                        flag, std::string("expected ") + form.expected + ", not '" + text + "'");
                }
            }
            return true;
        };
        CLI::Option* added =
            app->add_option(flag, CLI::callback_t(put), help)->type_name(form.name);
        return form.repeats ? added->expected(1, -1)->allow_extra_args(flag[0] != '-')->take_all()
                            : added;
    }
    CLI::Option* option(const std::string& flag, const std::string& key, Form form,
                        const std::string& help) const {
        return into(call->body, flag, key, form, help);
    }
    void toggle(const std::string& flags, const std::string& key, const std::string& help) const {
        app->add_flag_function(
            flags, [to = call, key](std::int64_t count) { to->body[key] = count > 0; }, help);
    }
    CLI::Option* id(const char* flag, const char* help) const {
        return app->add_option(flag, call->id, help)
            ->check([](const std::string& text) -> std::string {
                return text.empty() || text == "." || text == ".." ? "must not be empty, . or .."
                                                                   : "";
            });
    }
    void asks() const { app->add_flag("-y,--yes", call->yes, "Do not ask"); }
};

// Effect: a subcommand with the options of add_api(), which gives `run` a Call of its own.
template <typename Run>
Verb add_verb(CLI::App& parent, const std::string& kind, const std::string& verb,
              const std::string& help, Run run, int& exit_code) {
    auto call = std::make_shared<Call>();
    call->kind = kind;
    call->verb = verb;
    CLI::App* command = parent.add_subcommand(verb, help);
    add_api(command, call->api, call->json);
    command->callback([call, run, &exit_code] { exit_code = run(*call); });
    return {command, call.get()};
}

}  // namespace causeway::root::queue_cli
