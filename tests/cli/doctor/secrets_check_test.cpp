#include "tests/cli/doctor/made_subject.hpp"
#include "tests/support/written_file.hpp"

#include <cstdlib>
#include <filesystem>

namespace overwatch::cli::doctor {

using testing::ElementsAre;

TEST(DoctorSecretsTest, SaysWhichFileIsOpen) {
  setenv("XDG_CONFIG_HOME", "/nonexistent", 1); // the key of who runs the tests is none of theirs
  const support::written_file token{"secret"};
  auto x = planned_in("/nonexistent/data");
  x.config.values.receivers["ops"].token_file = token.path();
  EXPECT_THAT(found_by(check_secrets, x), ElementsAre("good: secret files are readable only by their owner"));
  std::filesystem::permissions(token.path(), std::filesystem::perms::others_read, std::filesystem::perm_options::add);
  EXPECT_THAT(found_by(check_secrets, x),
              ElementsAre("warning: " + token.path() +
                          " (receivers.ops.token-file) is accessible to other users: run `chmod 600 " + token.path() +
                          "`"));
}

} // namespace overwatch::cli::doctor
