// Puts untrusted text into a command that people paste into a shell. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace causeway {

// One word that a shell reads as exactly `text`. It has no control character and no backtick, so
// it may be shown, also between backticks. For those it uses $'…', which bash and zsh read.
[[nodiscard]] std::string shell_word(std::string_view text);

// As shell_word(), behind `--` if the text would be taken for an option.
[[nodiscard]] std::string last_shell_argument(std::string_view text);

}  // namespace causeway
