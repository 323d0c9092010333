#include "config/text/json.hpp"
#include "runtime/vehicles/adapters/recording_channel.hpp"
#include "runtime/vehicles/protocol/session.hpp"
#include "tests/vehicles/played_vehicle.hpp"

#include <boost/json.hpp>

using namespace overwatch::vehicles;

namespace {

// As fast as it goes, with values that stay.
constexpr const char* quick_van = "volts: 14.1\npace: 1 ms\nsearch: 3 ms\n"
                                  "0100 -> 7E8: 41 00 88 18 00 01\n  7E9: 41 00 80 00 00 00\n"
                                  "0101 -> 7E8: 41 01 81 07 65 04\n  7E9: 41 01 00 04 00 00\n"
                                  "0105 -> 7E8: 41 05 7B\n010C -> 7E8: 41 0C 1A F8\n010D -> 7E8: 41 0D 00\n"
                                  "0120 -> 7E8: 41 20 00 02 00 00\n012F -> 7E8: 41 2F 80\n"
                                  "03 -> 7E8: 43 04 01 02 01 13 01 23 02 22\n  7E9: 43 01 07 40\n"
                                  "07 -> 7E8: 47 00\n  7E9: 47 00\n0A -> 7E8: 4A 00\n"
                                  "0900 -> 7E8: 49 00 40 00 00 00\n"
                                  "0902 -> 7E8: 49 02 01 31 44 34 47 50 30 30 52 35 35 42 31 32 33 34 35 36\n";

std::string report_of(const std::string& text, recording_book* book = nullptr) {
  played_vehicle van{text};
  auto to = make_channel(van.adapter(), [] { return false; });
  if (book != nullptr)
    to = recorded_channel(std::move(to), *book);
  vehicle_memory memory;
  auto result = session{std::move(to), memory, {}}.diagnose();
  result.erase("timestamp");
  return overwatch::json_of(result);
}

} // namespace

TEST(PlayedReportTest, FaultsOfAnAdapterDoNotChangeIt) {
  const auto expected = report_of(quick_van);
  for (const auto* part : {R"("connection_status":"connected")", R"("vin":"1D4GP00R55B123456")", R"("code":"P0222")",
                           R"("code":"P0740")", R"("engine_rpm":1726)", R"("fuel_level":50.)"})
    ASSERT_NE(expected.find(part), std::string::npos) << part << "\n" << expected;
  for (const auto* fault :
       {"every 5 answers: drops a digit\n", "every 5 answers: doubles a digit\n", "every 4 answers: says CAN ERROR\n",
        "every 6 answers: says BUFFER FULL\n", "every 8 answers: late 50 ms\n", "every 10 answers: resets\n",
        "every 10 answers: closes\n", "ATE0 -> says OK\n", "shows-padding: yes\n", "padding: AA\n", "single: yes\n",
        "lacks: ATAT* ATS0 ATS1 ATCRA* ATCAF* ATCFC* ATDPN ATST* ATM0\n"})
    EXPECT_EQ(report_of(std::string{fault} + quick_van), expected) << fault;
}

TEST(PlayedReportTest, OfARecordingItIsTheSameAsOfTheVehicle) {
  recording_book book;
  const auto expected = report_of(quick_van, &book);
  auto recorded = book.written(true);
  recorded.pace = std::chrono::milliseconds{1};
  recorded.search = std::chrono::milliseconds{3};
  EXPECT_EQ(report_of(text_of(recorded)), expected);
}
