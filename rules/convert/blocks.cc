#include "rules/convert/blocks.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/json_string.h"
#include "rules/engine/json_text.h"
#include "rules/engine/signatures.h"

namespace causeway::rules {
namespace {

constexpr std::size_t kBlockDepthMax = 64;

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

class BlockReader {
public:
    explicit BlockReader(std::string_view text)
        : text_(text), terraform_(text.find("resource \"aws_") != std::string_view::npos) {}

    Result<Block> read() {
        Block root;
        blanks();
        if (at("{") || at("[")) {
            value(root, 0);
            blanks();
        } else {
            members(root, 0);
        }
        if (fault_.empty() && at_ < text_.size()) {
            expected("the end");
        }
        return fault_.empty() ? Result<Block>(std::move(root)) : fail(fault_);
    }

private:
    [[nodiscard]] bool at(std::string_view what) const {
        return text_.substr(at_).starts_with(what);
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
                inner = &inner->children.emplace_back();
                inner->key =
                    at("\"") ? quoted()
                             : std::string(up_to(text_.find_first_of(" \t\r\n.=:{}[]\",", at_)));
                take(".");
                up_to(text_.find_first_not_of(" \t\r\n", at_));
                if (at_ == text_.size() || at("}") || at("]") || at(",") ||
                    ++levels > kBlockDepthMax) {
                    return expected("a key and its value");
                }
            } while (!take("=") && !take(":") && !at("{") && !at("["));
            value(*inner, levels);
        }
    }

    void value(Block& out, std::size_t depth) {
        blanks();
        if (depth > kBlockDepthMax) {
            expected("less nesting");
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
            out.text = take("~") ? enclosed(R"(~""")") : triple_quoted();
        } else if (take("<<")) {
            out.text = heredoc();
        } else {
            out.text = at("\"") ? interpolated(quoted()) : bare();
        }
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
            if (terraform_ && text.compare(i, 3, "$${") == 0) {
                out += "${";
                i += 2;
            } else if (terraform_ && text.compare(i, 2, "${") == 0) {
                out += kUnresolved;
            } else {
                out.push_back(text[i]);
            }
        }
        return out;
    }

    // A number, a word, or an expression with whatever its brackets enclose.
    std::string bare() {
        const std::size_t begin = at_;
        for (std::size_t open = 0; at_ < text_.size();) {
            const char c = text_[at_];
            const bool closes = c == ')' || c == ']' || c == '}';
            if (open == 0 && (closes || c == ',' || c == '\n' || c == '#')) {
                break;
            }
            open += c == '(' || c == '[' || c == '{' ? 1 : 0;
            open -= closes ? 1 : 0;
            at_ = c == '"' ? end_of_string() : at_ + 1;
        }
        std::string word(text_.substr(begin, at_ - begin));
        word.erase(word.find_last_not_of(" \t\r") + 1);
        if (word.empty()) {
            expected("a value");
        }
        if (terraform_ && !parse_json_text(word)) {
            return std::string(kUnresolved) + word;
        }
        return word == "null" ? "" : word;
    }

    std::string_view text_;
    bool terraform_;
    std::size_t at_ = 0;
    std::string fault_;
};

}  // namespace

bool Block::is(std::string_view name) const { return plain_key(key) == plain_key(name); }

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

Result<Block> read_blocks(std::string_view text) { return BlockReader(text).read(); }

}  // namespace causeway::rules
