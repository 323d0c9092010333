#pragma once

#include <string>
#include <string_view>

/// Text as manual pages have it: in the language of `man(7)`.
namespace overwatch::cli {

/// One line or part of one, in which nothing is a command of the language.
std::string man_text(std::string_view text);

/// A word that is typed as it stands.
std::string man_bold(std::string_view text);

/// Sentences; what is between `backticks` is typed as it stands.
std::string man_sentence(std::string_view text);

/// As help has it: lines that begin with a blank stay as they are, the others are sentences.
std::string man_paragraphs(std::string_view text);

} // namespace overwatch::cli
