#include "rules/convert/blocks.h"

#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include <absl/strings/str_split.h>
#include <re2/re2.h>

#include "core/base/json_string.h"
#include "rules/convert/yaml_blocks.h"
#include "rules/engine/json_text.h"
#include "rules/engine/signatures.h"

namespace causeway::rules {
namespace {

const Block& no_block() {
    static const Block none;
    return none;
}

std::string plain_key(std::string_view key) {
    std::string plain = lower_case(key);
    std::erase(plain, '_');
    return plain;
}

const Block* along(const Block& block, std::span<const std::string_view> path) {
    if (path.empty()) {
        return &block;
    }
    for (const Block& child : block.children) {
        if (const Block* found = child.is(path[0]) ? along(child, path.subspan(1)) : nullptr) {
            return found;
        }
    }
    return nullptr;
}

// A key that comes again replaces the value, or adds to it if both are objects.
void merge_repeated_keys(Block& block) {
    if (block.kind == Block::Kind::kObject) {
        std::map<std::string, std::size_t> places;
        std::vector<Block> kept;
        for (Block& child : block.children) {
            const auto [place, first] = places.emplace(child.key, kept.size());
            Block& known = first ? kept.emplace_back() : kept[place->second];
            if (known.kind == Block::Kind::kObject && child.kind == Block::Kind::kObject) {
                std::move(child.children.begin(), child.children.end(),
                          std::back_inserter(known.children));
            } else {
                known = std::move(child);
            }
        }
        block.children = std::move(kept);
    }
    for (Block& child : block.children) {
        merge_repeated_keys(child);
    }
}

// What stands in EMQX's """~ … ~""", without the first line break and the common indentation.
std::string unindented(std::string_view text) {
    text.remove_suffix(text.ends_with('~') ? 1 : 0);
    text.remove_prefix(text.starts_with("\r\n") ? 2 : 0);
    text.remove_prefix(text.starts_with('\n') ? 1 : 0);
    const std::vector<std::string> lines = absl::StrSplit(std::string(text), '\n');
    std::size_t indent = std::string::npos;
    for (const std::string& line : lines) {
        indent = std::min(indent, line.find_first_not_of(" \r"));
    }
    std::string out;
    for (const std::string& line : lines) {
        out.append(line, std::min(indent, line.size()));
        out.erase(out.size() - (out.ends_with('\r') ? 1 : 0)).push_back('\n');
    }
    return out.substr(0, out.size() - 1);
}

class BlockReader {
public:
    BlockReader(std::string_view text, bool terraform) : text_(text), terraform_(terraform) {}

    Result<Block> read() {
        Block root;
        blanks();
        interpolates_ = terraform_;
        if (at("{") || at("[")) {
            terraform_ = false;
            interpolates_ = text_.find(R"("resource")") != std::string_view::npos &&
                            text_.find(R"("aws_iot_topic_rule")") != std::string_view::npos;
            value(root, 0);
            blanks();
        } else {
            members(root, 0);
        }
        if (fault_.empty() && at_ < text_.size()) {
            expected("the end");
        }
        if (!terraform_) {
            merge_repeated_keys(root);
        }
        return fault_.empty() ? Result<Block>(std::move(root)) : fail(fault_);
    }

private:
    [[nodiscard]] bool at(std::string_view what) const {
        return text_.substr(at_).starts_with(what);
    }
    [[nodiscard]] bool at_any(std::string_view characters) const {
        return at_ < text_.size() && characters.find(text_[at_]) != std::string_view::npos;
    }
    bool take(std::string_view what) {
        const bool yes = at(what);
        at_ += yes ? what.size() : 0;
        return yes;
    }
    void expected(std::string_view what) {
        if (fault_.empty()) {
            const std::string_view before = text_.substr(0, at_);
            fault_ = "line " + std::to_string(1 + std::count(before.begin(), before.end(), '\n')) +
                     ": expected " + std::string(what);
        }
        at_ = text_.size();
    }
    std::string_view up_to(std::size_t end) {
        const std::size_t begin = std::exchange(at_, std::min(end, text_.size()));
        return text_.substr(begin, at_ - begin);
    }
    std::string_view enclosed(std::string_view close) {
        const std::string_view inside = up_to(text_.find(close, at_));
        if (!take(close)) {
            expected(close.substr(close.starts_with('\n') ? 1 : 0));
        }
        return inside;
    }
    // Commas separate nothing that a blank would not.
    void blanks() {
        while (true) {
            up_to(text_.find_first_not_of(" \t\r\n,", at_));
            if (at("#") || at("//")) {
                up_to(text_.find('\n', at_));
            } else if (take("/*")) {
                enclosed("*/");
            } else {
                return;
            }
        }
    }

    void members(Block& object, std::size_t depth) {
        object.kind = Block::Kind::kObject;
        for (blanks(); at_ < text_.size() && !at("}"); blanks()) {
            Block* inner = &object;
            std::size_t levels = depth;
            do {
                inner->kind = Block::Kind::kObject;
                blocks_ += levels == depth ? 0 : 1;
                inner = &inner->children.emplace_back();
                inner->key =
                    at("\"") ? quoted()
                             : std::string(up_to(text_.find_first_of(" \t\r\n.=:{}[]\",", at_)));
                const bool may_go_on = take(".") || terraform_;
                up_to(text_.find_first_not_of(" \t\r\n", at_));
                if (at_ == text_.size() || at_any("}],") || (!may_go_on && !at_any("=:{[")) ||
                    ++levels > kBlockDepthMax) {
                    return expected(inner->key == "include" ? "the included text itself"
                                                            : "a key and its value");
                }
            } while (!take("=") && !take(":") && !at("{") && !at("["));
            value(*inner, levels);
        }
    }

    void value(Block& out, std::size_t depth) {
        blanks();
        if (depth > kBlockDepthMax) {
            expected("less nesting");
        } else if (++blocks_ > kBlocksMax) {
            expected("at most 200,000 values, so convert it in parts");
        } else if (terraform_ && at_comprehension()) {
            out.text = bare();
        } else if (take("{")) {
            members(out, depth + 1);
            if (!take("}")) {
                expected("'}'");
            }
        } else if (take("[")) {
            out.kind = Block::Kind::kList;
            for (blanks(); fault_.empty() && !take("]"); blanks()) {
                value(out.children.emplace_back(), depth + 1);
            }
        } else if (take(R"(""")")) {
            out.text = take("~") ? unindented(triple_quoted()) : triple_quoted();
        } else if (take("<<")) {
            out.text = heredoc();
        } else {
            out.text = at("\"") ? interpolated(quoted()) : bare();
        }
    }

    // Terraform's [for x in …] and {for k, v in …}.
    [[nodiscard]] bool at_comprehension() const {
        const std::size_t word = text_.find_first_not_of(" \t\r\n", at_ + 1);
        return at_any("[{") && word != std::string_view::npos && text_.substr(word, 4) == "for ";
    }

    // A quote just before the closing three belongs to the text.
    std::string triple_quoted() {
        std::string text(enclosed(R"(""")"));
        while (take("\"")) {
            text.push_back('"');
        }
        return text;
    }

    std::string heredoc() {
        take("-");
        const std::string mark(up_to(text_.find_first_of("\r\n", at_)));
        std::string text;
        while (at_ < text_.size()) {
            up_to(text_.find_first_not_of(" \t\r\n", at_));
            const std::string_view line = up_to(text_.find_first_of("\r\n", at_));
            if (line == mark) {
                return interpolated(text);
            }
            text.append(line).append("\n");
        }
        expected(mark);
        return {};
    }

    // In Terraform, a string may have strings inside its ${…}.
    [[nodiscard]] std::size_t end_of_string() const {
        std::size_t open = 0;
        for (std::size_t i = at_ + 1; terraform_ && i < text_.size(); ++i) {
            if (text_[i] == '"' && open == 0) {
                return i + 1;
            }
            open += text_.substr(i).starts_with("${") && text_[i - 1] != '$' ? 1 : 0;
            open -= text_[i] == '}' && open > 0 ? 1 : 0;
            i += text_[i] == '\\' ? 1 : 0;
        }
        return behind_string(text_, at_);
    }
    std::string quoted() {
        const std::size_t begin = at_;
        const std::string_view written = up_to(end_of_string());
        const auto decoded = parse_json_text(written);
        if (!decoded && !terraform_) {
            at_ = begin;
            expected("a string: " + decoded.error().message);
        }
        return decoded ? decoded->text : std::string(written.substr(1));
    }

    [[nodiscard]] std::string interpolated(const std::string& text) const {
        std::string out;
        for (std::size_t i = 0; i < text.size(); ++i) {
            const std::string_view rest = std::string_view{text}.substr(i);
            if (interpolates_ && (rest.starts_with("$${") || rest.starts_with("%%{"))) {
                out += rest.substr(1, 2);
                i += 2;
            } else if (interpolates_ && (rest.starts_with("${") || rest.starts_with("%{"))) {
                out += kUnresolved;
            } else {
                out.push_back(text[i]);
            }
        }
        return out;
    }

    [[nodiscard]] bool in_url() const { return text_[at_ - 1] == ':'; }

    // A number, a word, or an expression with whatever its brackets enclose.
    std::string bare() {
        const std::size_t begin = at_;
        for (std::size_t open = 0; at_ < text_.size();) {
            const char c = text_[at_];
            const bool closes = at_any(")]}");
            if (open == 0 && (closes || at_any(",\n#") || at("/*") || (at("//") && !in_url()))) {
                break;
            }
            open += at_any("([{") ? 1 : 0;
            open -= closes ? 1 : 0;
            at_ = c == '"' ? end_of_string() : at_ + 1;
        }
        std::string word(text_.substr(begin, at_ - begin));
        word.erase(word.find_last_not_of(" \t\r") + 1);
        if (word.empty()) {
            expected("a value");
        }
        if (terraform_ ? !parse_json_text(word) : word.find("${") != std::string::npos) {
            return std::string(kUnresolved) + word;
        }
        return word == "null" ? "" : word;
    }

    std::string_view text_;
    bool terraform_;
    bool interpolates_ = false;  // also in Terraform's JSON
    std::size_t at_ = 0;
    std::size_t blocks_ = 0;
    std::string fault_;
};

}  // namespace

bool Block::is(std::string_view name) const {
    return key.empty() ? name.empty() : plain_key(key) == plain_key(name);
}

bool Block::is_among(std::string_view words) const {
    return (" " + plain_key(words) + " ").find(" " + plain_key(key) + " ") != std::string::npos &&
           key.find(' ') == std::string::npos;
}

std::optional<bool> Block::flag() const {
    const std::string word = lower_case(text);
    if (word == "true" || word == "on" || word == "yes") {
        return true;
    }
    return word == "false" || word == "off" || word == "no" ? std::optional(false) : std::nullopt;
}

const Block& Block::named(std::string_view name) const {
    const auto found = std::ranges::find(children, name, &Block::key);
    return found == children.end() ? no_block() : *found;
}

const Block& Block::child(std::initializer_list<std::string_view> names) const {
    for (const std::string_view name : names) {
        if (const Block* found = along(*this, {&name, 1})) {
            return *found;
        }
    }
    return no_block();
}

const Block& Block::search(const std::vector<std::string_view>& path) const {
    if (const Block* found = along(*this, path)) {
        return *found;
    }
    for (const Block& one : children) {
        if (const Block& found = one.search(path); !found.empty()) {
            return found;
        }
    }
    return no_block();
}

// HOCON may also begin with `key:`, but then a bracket follows, or a later line has `key =`.
Syntax syntax_of(std::string_view text, Syntax usual) {
    const re2::StringPiece all(text.data(), text.size());
    std::string next;
    if (!re2::RE2::PartialMatch(all, R"(^(?:\s*#.*\n)*\s*(?:---|%YAML|-\s|[\w"'.:-]+ *:\s+(\S)))",
                                &next)) {
        return usual;
    }
    const bool hocon =
        next == "{" || next == "[" || re2::RE2::PartialMatch(all, R"(\n[\w.]+ *[={])");
    return usual == Syntax::kHocon && hocon ? usual : Syntax::kYaml;
}

Result<Block> read_blocks(std::string_view text, Syntax syntax) {
    if (syntax != Syntax::kYaml) {
        return BlockReader(text, syntax == Syntax::kTerraform).read();
    }
    auto made = read_yaml(text);
    if (made) {
        merge_repeated_keys(*made);
    }
    return made;
}

}  // namespace causeway::rules
