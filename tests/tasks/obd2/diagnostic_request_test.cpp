#include "runtime/tasks/obd2/diagnostic_request.hpp"

#include <gmock/gmock.h>

namespace overwatch::obd2 {

using testing::HasSubstr;
using testing::IsEmpty;
using namespace std::chrono_literals;

namespace {

std::string fault_of(const std::string& payload) {
  diagnostic_request unused;
  return read_request(payload, unused);
}

std::string target_fault(const std::string& payload, const std::map<std::string, vehicle_settings>& vehicles) {
  diagnostic_request request;
  EXPECT_EQ(read_request(payload, request), "");
  diagnostic_target unused;
  return find_target(request, vehicles, unused);
}

} // namespace

TEST(DiagnosticRequestTest, NothingMeansToReadTheOnlyVehicle) {
  diagnostic_request request;
  EXPECT_THAT(read_request("{}", request), IsEmpty());
  EXPECT_EQ(request.action, diagnostic_action::diagnose);
  std::map<std::string, vehicle_settings> vehicles;
  vehicles["van"].adapter = "can:can0";
  vehicles["van"].least_volts = 11.5;
  diagnostic_target target;
  EXPECT_THAT(find_target(request, vehicles, target), IsEmpty());
  EXPECT_EQ(target.name, "van");
  EXPECT_EQ(target.least_volts, 11.5);
}

TEST(DiagnosticRequestTest, LiveHasValuesAndTimes) {
  diagnostic_request request;
  EXPECT_THAT(read_request(R"({"action":"live","values":["engine_rpm"],"every":"500ms","for":90,"colour":1})", request),
              IsEmpty());
  EXPECT_EQ(request.every, 500ms);
  EXPECT_EQ(request.lasting, 90s);
  EXPECT_THAT(request.unknown, testing::ElementsAre("colour"));
}

TEST(DiagnosticRequestTest, WhatIsWrongIsSaid) {
  EXPECT_THAT(fault_of("[]"), HasSubstr("JSON object"));
  EXPECT_THAT(fault_of(R"({"action":"reset"})"), HasSubstr("diagnose, live, clear or raw"));
  EXPECT_THAT(fault_of(R"({"every":-1})"), HasSubstr("payload.every is -1"));
  EXPECT_THAT(fault_of(R"({"for":"soon"})"), HasSubstr("payload.for"));
  EXPECT_THAT(fault_of(R"({"values":"engine_rpm"})"), HasSubstr("a list"));
  EXPECT_THAT(fault_of(R"({"action":"raw"})"), HasSubstr("payload.lines is missing"));
  EXPECT_THAT(fault_of(R"({"vehicle":"van","adapter":"can:can0"})"), HasSubstr("mutually exclusive"));
}

TEST(DiagnosticRequestTest, AVehicleThatIsNotMeantForSureIsNotTouched) {
  std::map<std::string, vehicle_settings> vehicles;
  EXPECT_THAT(target_fault("{}", vehicles), HasSubstr("specify an adapter in the payload"));
  vehicles["bus"].adapter = "can:can0";
  vehicles["van"].adapter = "tcp:127.0.0.1:35000";
  EXPECT_THAT(target_fault("{}", vehicles), HasSubstr("several vehicles"));
  EXPECT_THAT(target_fault(R"({"vehicle":"vam"})", vehicles), HasSubstr("no vehicle named vam; it has bus, van"));
  EXPECT_THAT(target_fault(R"({"adapter":"usb"})", vehicles), HasSubstr("must be"));
}

TEST(DiagnosticRequestTest, TheAdapterOfAVehicleMeansTheVehicle) {
  std::map<std::string, vehicle_settings> vehicles;
  vehicles["van"].adapter = "tcp:127.0.0.1:35000";
  diagnostic_request request;
  request.adapter = "tcp:localhost";
  diagnostic_target target;
  EXPECT_THAT(find_target(request, vehicles, target), IsEmpty());
  EXPECT_EQ(target.name, "van");
  request.adapter += "?protocol=3";
  EXPECT_THAT(find_target(request, vehicles, target), IsEmpty());
  EXPECT_EQ(target.name, "van");
  EXPECT_EQ(target.address, request.adapter);
}

} // namespace overwatch::obd2
