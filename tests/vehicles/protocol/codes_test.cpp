#include "runtime/vehicles/protocol/readings.hpp"

#include "runtime/vehicles/tables/codes.hpp"

#include <gtest/gtest.h>

#include <array>
#include <cctype>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace overwatch::vehicles {

namespace {

/// All that can be a code with this letter.
std::vector<std::string> all_codes(char letter) {
  std::vector<std::string> result;
  for (auto number = 0; number < 0x4000; ++number) {
    std::array<char, 6> text{};
    std::snprintf(text.data(), text.size(), "%c%04X", letter, static_cast<unsigned>(number));
    result.emplace_back(text.data());
  }
  return result;
}

/// Of the standard, whose meaning is the same for every maker: the others are each maker's own.
bool is_generic(const std::string& code) {
  switch (code[0]) {
  case 'P':
    return code[1] == '0' || code[1] == '2' || (code[1] == '3' && code[2] >= '4');
  case 'U':
    return code[1] == '0' || code[1] == '3';
  default:
    return code[1] == '0';
  }
}

} // namespace

TEST(CodesTest, CodesThatAreMetOftenSayWhatIsWrong) {
  const std::vector<std::pair<std::string, std::string>> wanted{
    {"P0010", "Adjuster A of camshaft A (intake) of bank 1 has a fault or an open in its control circuit"},
    {"P0011", "Camshaft A (intake) of bank 1 runs too early or is not adjusted"},
    {"P0012", "Camshaft A (intake) of bank 1 runs too late"},
    {"P0013", "Adjuster A of camshaft B (exhaust) of bank 1 has a fault or an open in its control circuit"},
    {"P0014", "Camshaft B (exhaust) of bank 1 runs too early or is not adjusted"},
    {"P0016", "Camshaft A (intake) of bank 1 is out of step with the crankshaft"},
    {"P0017", "Camshaft B (exhaust) of bank 1 is out of step with the crankshaft"},
    {"P0018", "Camshaft A (intake) of bank 2 is out of step with the crankshaft"},
    {"P0021", "Camshaft A (intake) of bank 2 runs too early or is not adjusted"},
    {"P0030", "Heater of oxygen sensor 1 of bank 1 has a fault in its control circuit"},
    {"P0031", "Heater of oxygen sensor 1 of bank 1 has too low a voltage in its control circuit"},
    {"P0036", "Heater of oxygen sensor 2 of bank 1 has a fault in its control circuit"},
    {"P0037", "Heater of oxygen sensor 2 of bank 1 has too low a voltage in its control circuit"},
    {"P0068", "Air intake does not match the throttle position"},
    {"P0087", "Fuel pressure of bank 1 is too low"},
    {"P0088", "Fuel pressure of bank 1 is too high"},
    {"P0089", "Fuel pressure regulator A does not work correctly"},
    {"P0100", "Air flow sensor (MAF) A has an electrical fault"},
    {"P0101", "Air flow sensor (MAF) A sends implausible values"},
    {"P0102", "Air flow sensor (MAF) A sends too low a voltage"},
    {"P0103", "Air flow sensor (MAF) A sends too high a voltage"},
    {"P0106", "Intake manifold or ambient pressure sensor sends implausible values"},
    {"P0107", "Intake manifold or ambient pressure sensor sends too low a voltage"},
    {"P0108", "Intake manifold or ambient pressure sensor sends too high a voltage"},
    {"P0110", "Intake air temperature sensor 1 of bank 1 has an electrical fault"},
    {"P0111", "Intake air temperature sensor 1 of bank 1 sends implausible values"},
    {"P0112", "Intake air temperature sensor 1 of bank 1 sends too low a voltage"},
    {"P0113", "Intake air temperature sensor 1 of bank 1 sends too high a voltage"},
    {"P0115", "Coolant temperature sensor 1 has an electrical fault"},
    {"P0116", "Coolant temperature sensor 1 sends implausible values"},
    {"P0117", "Coolant temperature sensor 1 sends too low a voltage"},
    {"P0118", "Coolant temperature sensor 1 sends too high a voltage"},
    {"P0120", "Throttle or pedal position sensor A has an electrical fault"},
    {"P0121", "Throttle or pedal position sensor A sends implausible values"},
    {"P0122", "Throttle or pedal position sensor A sends too low a voltage"},
    {"P0123", "Throttle or pedal position sensor A sends too high a voltage"},
    {"P0125", "Coolant takes too long to reach the temperature for fuel control"},
    {"P0126", "Coolant does not get warm enough for steady running"},
    {"P0128", "Coolant stays below the temperature that its thermostat should keep"},
    {"P0130", "Oxygen sensor 1 of bank 1 has an electrical fault"},
    {"P0131", "Oxygen sensor 1 of bank 1 sends too low a voltage"},
    {"P0132", "Oxygen sensor 1 of bank 1 sends too high a voltage"},
    {"P0133", "Oxygen sensor 1 of bank 1 reacts too slowly"},
    {"P0134", "Oxygen sensor 1 of bank 1 shows no activity"},
    {"P0135", "Heater of oxygen sensor 1 of bank 1 has an electrical fault"},
    {"P0136", "Oxygen sensor 2 of bank 1 has an electrical fault"},
    {"P0137", "Oxygen sensor 2 of bank 1 sends too low a voltage"},
    {"P0138", "Oxygen sensor 2 of bank 1 sends too high a voltage"},
    {"P0139", "Oxygen sensor 2 of bank 1 reacts too slowly"},
    {"P0140", "Oxygen sensor 2 of bank 1 shows no activity"},
    {"P0141", "Heater of oxygen sensor 2 of bank 1 has an electrical fault"},
    {"P0150", "Oxygen sensor 1 of bank 2 has an electrical fault"},
    {"P0151", "Oxygen sensor 1 of bank 2 sends too low a voltage"},
    {"P0153", "Oxygen sensor 1 of bank 2 reacts too slowly"},
    {"P0155", "Heater of oxygen sensor 1 of bank 2 has an electrical fault"},
    {"P0156", "Oxygen sensor 2 of bank 2 has an electrical fault"},
    {"P0157", "Oxygen sensor 2 of bank 2 sends too low a voltage"},
    {"P0158", "Oxygen sensor 2 of bank 2 sends too high a voltage"},
    {"P0161", "Heater of oxygen sensor 2 of bank 2 has an electrical fault"},
    {"P0171", "Fuel mixture of bank 1 is too lean"},
    {"P0172", "Fuel mixture of bank 1 is too rich"},
    {"P0174", "Fuel mixture of bank 2 is too lean"},
    {"P0175", "Fuel mixture of bank 2 is too rich"},
    {"P0181", "Fuel temperature sensor A sends implausible values"},
    {"P0190", "Fuel rail pressure sensor of bank 1 has an electrical fault"},
    {"P0191", "Fuel rail pressure sensor of bank 1 sends implausible values"},
    {"P0192", "Fuel rail pressure sensor of bank 1 sends too low a voltage"},
    {"P0193", "Fuel rail pressure sensor of bank 1 sends too high a voltage"},
    {"P0200", "Circuit of an injector has a fault or an open"},
    {"P0201", "Injector A of cylinder 1 has an electrical fault"},
    {"P0202", "Injector A of cylinder 2 has an electrical fault"},
    {"P0203", "Injector A of cylinder 3 has an electrical fault"},
    {"P0204", "Injector A of cylinder 4 has an electrical fault"},
    {"P0210", "Injector A of cylinder 10 has an electrical fault"},
    {"P0217", "Engine is too hot"},
    {"P0219", "Engine ran faster than allowed"},
    {"P0221", "Throttle or pedal position sensor B sends implausible values"},
    {"P0222", "Throttle or pedal position sensor B sends too low a voltage"},
    {"P0230", "Primary circuit of the fuel pump has an electrical fault"},
    {"P0234", "Boost pressure of turbo/supercharger A is too high"},
    {"P0236", "Boost pressure sensor A sends implausible values"},
    {"P0261", "Injector A of cylinder 1 has too low a voltage"},
    {"P0262", "Injector A of cylinder 1 has too high a voltage"},
    {"P0263", "Cylinder 1 gives less or more power than the rest"},
    {"P0299", "Boost pressure of turbo/supercharger A is too low"},
    {"P0300", "Several cylinders misfire at random"},
    {"P0301", "Cylinder 1 misfires"},
    {"P0302", "Cylinder 2 misfires"},
    {"P0303", "Cylinder 3 misfires"},
    {"P0304", "Cylinder 4 misfires"},
    {"P0305", "Cylinder 5 misfires"},
    {"P0306", "Cylinder 6 misfires"},
    {"P0308", "Cylinder 8 misfires"},
    {"P0310", "Cylinder 10 misfires"},
    {"P0312", "Cylinder 12 misfires"},
    {"P0313", "Engine misfires while the tank is almost empty"},
    {"P0316", "Engine misfires right after the start"},
    {"P0325", "Knock sensor A has an electrical fault"},
    {"P0327", "Knock sensor A sends too low a voltage"},
    {"P0328", "Knock sensor A sends too high a voltage"},
    {"P0332", "Knock sensor B sends too low a voltage"},
    {"P0335", "Crankshaft position sensor A has an electrical fault"},
    {"P0336", "Crankshaft position sensor A sends implausible values"},
    {"P0340", "Camshaft position sensor A of bank 1 has an electrical fault"},
    {"P0341", "Camshaft position sensor A of bank 1 sends implausible values"},
    {"P0345", "Camshaft position sensor A of bank 2 has an electrical fault"},
    {"P0350", "Circuit of an ignition coil has a fault or an open"},
    {"P0351", "Ignition coil A has a fault or an open in its control circuit"},
    {"P0352", "Ignition coil B has a fault or an open in its control circuit"},
    {"P0354", "Ignition coil D has a fault or an open in its control circuit"},
    {"P0362", "Ignition coil L has a fault or an open in its control circuit"},
    {"P0380", "Glow plug circuit A has an electrical fault"},
    {"P0400", "Exhaust gas recirculation (EGR) A has the wrong flow"},
    {"P0401", "Too little exhaust gas is returned to the engine (EGR A)"},
    {"P0402", "Too much exhaust gas is returned to the engine (EGR A)"},
    {"P0403", "EGR valve A has a fault or an open in its control circuit"},
    {"P0404", "EGR valve A has implausible values in its control circuit"},
    {"P0405", "EGR sensor A sends too low a voltage"},
    {"P0410", "Secondary air injection A has a fault"},
    {"P0411", "Secondary air injection A has the wrong flow"},
    {"P0420", "Catalytic converter of bank 1 is below its efficiency threshold"},
    {"P0421", "Catalytic converter 1 of bank 1 is below its efficiency threshold"},
    {"P0430", "Catalytic converter of bank 2 is below its efficiency threshold"},
    {"P0440", "Fuel vapor system (EVAP) has a fault"},
    {"P0441", "Fuel vapor system (EVAP) is purged with the wrong flow"},
    {"P0442", "Fuel vapor system (EVAP) has a small leak"},
    {"P0443", "EVAP purge valve A has an electrical fault"},
    {"P0446", "EVAP vent control has an electrical fault"},
    {"P0449", "EVAP vent valve has a fault or an open in its control circuit"},
    {"P0451", "EVAP pressure sensor A sends implausible values"},
    {"P0452", "EVAP pressure sensor A sends too low a voltage"},
    {"P0453", "EVAP pressure sensor A sends too high a voltage"},
    {"P0455", "Fuel vapor system (EVAP) has a large leak"},
    {"P0456", "Fuel vapor system (EVAP) has a very small leak"},
    {"P0457", "Fuel vapor system (EVAP) leaks at the fuel cap (loose or missing)"},
    {"P0461", "Fuel level sensor A sends implausible values"},
    {"P0462", "Fuel level sensor A sends too low a voltage"},
    {"P0463", "Fuel level sensor A sends too high a voltage"},
    {"P0480", "Cooling fan 1 has a fault in its control circuit"},
    {"P0496", "Fuel vapor system (EVAP) is purged too much"},
    {"P0500", "Vehicle speed sensor A has an electrical fault"},
    {"P0501", "Vehicle speed sensor A sends implausible values"},
    {"P0503", "Vehicle speed sensor A sends a signal that comes and goes"},
    {"P0505", "Idle speed control has a fault"},
    {"P0506", "Engine idles too slowly"},
    {"P0507", "Engine idles too fast"},
    {"P0520", "Engine oil pressure switch A has an electrical fault"},
    {"P0521", "Engine oil pressure switch A does not measure correctly"},
    {"P0522", "Engine oil pressure switch A sends too low a voltage"},
    {"P0524", "Engine oil pressure is too low"},
    {"P0532", "Refrigerant pressure sensor A sends too low a voltage"},
    {"P0533", "Refrigerant pressure sensor A sends too high a voltage"},
    {"P0560", "Battery voltage of the car is wrong"},
    {"P0562", "Battery voltage of the car is too low"},
    {"P0563", "Battery voltage of the car is too high"},
    {"P0571", "Brake switch A has an electrical fault"},
    {"P0600", "Data line between control units has a fault"},
    {"P0601", "Control unit has a wrong checksum in its memory"},
    {"P0602", "Control unit is not programmed correctly"},
    {"P0603", "Control unit has lost its learned values (keep-alive memory)"},
    {"P0605", "Control unit has a fault in its program memory (ROM)"},
    {"P0606", "Control unit has a fault in its processor"},
    {"P0615", "Starter relay A has an electrical fault"},
    {"P0620", "Alternator has a fault in its control circuit"},
    {"P0627", "Fuel pump A has a fault or an open in its control circuit"},
    {"P0630", "Vehicle identification number in the engine control unit is missing or wrong"},
    {"P0638", "Throttle actuator of bank 1 does not follow its command"},
    {"P0641", "Reference voltage A of the sensors has an electrical fault or an open circuit"},
    {"P0650", "Malfunction indicator lamp has a fault or an open in its control circuit"},
    {"P0651", "Reference voltage B of the sensors has an electrical fault or an open circuit"},
    {"P0670", "Glow plug control unit 1 has a fault or an open in its control circuit"},
    {"P0671", "Glow plug of cylinder 1 has an electrical fault or an open circuit"},
    {"P0685", "Main relay of the engine control unit has a fault or an open in its control circuit"},
    {"P0700", "Transmission control has a fault and requests the warning lamp"},
    {"P0705", "Gear selector position sensor A has an electrical fault"},
    {"P0706", "Gear selector position sensor A sends implausible values"},
    {"P0711", "Transmission fluid temperature sensor A sends implausible values"},
    {"P0715", "Input/turbine shaft speed sensor A has an electrical fault"},
    {"P0720", "Output shaft speed sensor has an electrical fault"},
    {"P0730", "Transmission has the wrong gear ratio"},
    {"P0731", "Gear 1 has the wrong ratio"},
    {"P0740", "Torque converter clutch has an electrical fault or an open circuit"},
    {"P0741", "Torque converter clutch performs poorly or stays off"},
    {"P0750", "Shift solenoid A has a fault"},
    {"P0751", "Shift solenoid A performs poorly or stays off"},
    {"P0755", "Shift solenoid B has a fault"},
    {"P0776", "Pressure control solenoid B performs poorly or stays off"},
    {"P0841", "Transmission fluid pressure switch A sends implausible values"},
    {"P0A0F", "Engine did not start"},
    {"P0A7F", "High-voltage battery A is worn"},
    {"P0A80", "High-voltage battery has to be replaced"},
    {"P0AA6", "High-voltage system has lost its insulation"},
    {"P2002", "Particulate filter of bank 1 does not hold back enough soot"},
    {"P2004", "Intake manifold flap of bank 1 is stuck open"},
    {"P2015", "Position sensor of the intake manifold flap of bank 1 sends implausible values"},
    {"P203F", "Reductant tank is almost empty"},
    {"P204F", "Reductant system of bank 1 does not work correctly"},
    {"P20EE", "SCR catalyst 1 of bank 1 is below its efficiency threshold"},
    {"P2096", "Fuel mixture after the catalytic converter of bank 1 is too lean"},
    {"P2101", "Motor of throttle actuator A has implausible values in its circuit"},
    {"P2106", "Throttle control has a fault and limits the engine power"},
    {"P2111", "Throttle A is stuck open"},
    {"P2118", "Motor current of throttle actuator A is implausible"},
    {"P2122", "Throttle or pedal position sensor D sends too low a voltage"},
    {"P2127", "Throttle or pedal position sensor E sends too low a voltage"},
    {"P2135", "Throttle or pedal position sensors A and B disagree"},
    {"P2138", "Throttle or pedal position sensors D and E disagree"},
    {"P2181", "Cooling system does not work correctly"},
    {"P2187", "Fuel mixture of bank 1 is too lean at idle"},
    {"P2195", "Oxygen sensor 1 of bank 1 always reports too lean a mixture"},
    {"P2196", "Oxygen sensor 1 of bank 1 always reports too rich a mixture"},
    {"P2263", "Boost system of turbo/supercharger A does not work correctly"},
    {"P2270", "Oxygen sensor 2 of bank 1 always reports too lean a mixture"},
    {"P2279", "Air intake of bank 1 leaks"},
    {"P2293", "Fuel pressure regulator B does not work correctly"},
    {"P229F", "NOx sensor 2 of bank 1 sends implausible values"},
    {"P242F", "Particulate filter of bank 1 is full of ash"},
    {"P2452", "Particulate filter pressure sensor A has an electrical fault"},
    {"P2463", "Particulate filter of bank 1 is full of soot"},
    {"P2563", "Position sensor A of the boost pressure control sends implausible values"},
    {"P2646", "System of rocker arm actuator A of bank 1 performs poorly or stays off"},
    {"P2714", "Pressure control solenoid D performs poorly or stays off"},
    {"P2A00", "Oxygen sensor 1 of bank 1 sends implausible values"},
    {"P3400", "Cylinder shut-off of bank 1 has a fault"},
    {"P3441", "Shut-off solenoid of the intake valves of cylinder 6 has a fault or an open in its control circuit"},
    {"U0001", "High-speed CAN bus has a fault"},
    {"U0073", "Data bus A was switched off by a control unit after too many errors"},
    {"U0100", "Engine control unit A does not respond on the network"},
    {"U0101", "Transmission control unit does not respond on the network"},
    {"U0121", "ABS control unit A does not respond on the network"},
    {"U0140", "Body control unit does not respond on the network"},
    {"U0151", "Airbag control unit does not respond on the network"},
    {"U0155", "Instrument panel does not respond on the network"},
    {"U0300", "Control unit has software that does not fit itself"},
    {"U0401", "Engine control unit A sends implausible data"},
    {"U0415", "ABS control unit sends implausible data"},
    {"U0422", "Body control unit sends implausible data"},
    {"U3003", "Battery voltage at a control unit is wrong"},
    {"B0001", "Stage 1 of the driver's front airbag has a fault in its firing circuit"},
    {"B0028", "Right side airbag has a fault in its firing circuit"},
    {"B0051", "Front center belt buckle sensor has a fault"},
    {"B0092", "Left side crash sensor 2 has a fault"},
    {"C0031", "Left front wheel speed sensor has a fault"},
    {"C0034", "Right front wheel speed sensor has a fault"},
    {"C0040", "Brake pedal switch A has a fault"},
    {"C0051", "Steering wheel position sensor has a fault"},
    {"C0561", "Vacuum sensors A and B disagree"},
  };
  for (const auto& [code, text] : wanted)
    EXPECT_EQ(description_of(code), text) << code;
}

TEST(CodesTest, EveryTextIsAShortSentenceWithoutAnEndMark) {
  auto known = 0;
  for (const auto letter : {'P', 'C', 'B', 'U'})
    for (const auto& code : all_codes(letter)) {
      const auto text = description_of(code);
      if (text.empty())
        continue;
      ++known;
      EXPECT_TRUE(std::isupper(static_cast<unsigned char>(text.front())) ||
                  std::isdigit(static_cast<unsigned char>(text.front())))
        << code << ": " << text;
      EXPECT_TRUE(std::isalnum(static_cast<unsigned char>(text.back())) || text.back() == ')') << code << ": " << text;
      EXPECT_EQ(text.find_first_of("#|\n"), std::string::npos) << code << ": " << text;
      EXPECT_EQ(text.find("  "), std::string::npos) << code << ": " << text;
      EXPECT_NE(text.find(' '), std::string::npos) << code << ": " << text;
      EXPECT_LE(text.size(), 120U) << code << ": " << text;
    }
  EXPECT_EQ(known, 9249);
}

// The standard has some meanings twice.
TEST(CodesTest, NoOtherCodesShareAText) {
  const std::set<std::string> twice{"C0634", "P05E3", "P239E", "P239F", "P23A0", "P23A1", "P2C27", "P2C28"};
  std::map<std::string, std::string> first;
  for (const auto letter : {'P', 'C', 'B', 'U'})
    for (const auto& code : all_codes(letter)) {
      const auto text = description_of(code);
      if (text.empty() || twice.count(code) > 0)
        continue;
      const auto [other, fresh] = first.emplace(text, code);
      EXPECT_TRUE(fresh) << code << " and " << other->second << ": " << text;
    }
}

TEST(CodesTest, CodesOfMakersHaveNoText) {
  for (const auto letter : {'P', 'C', 'B', 'U'})
    for (const auto& code : all_codes(letter))
      if (!is_generic(code) && !description_of(code).empty())
        ADD_FAILURE() << code << ": " << description_of(code);
}

TEST(CodesTest, WhatIsNoCodeHasNoText) {
  for (const auto* text : {"", "P", "P030", "P03011", " P0301", "0301", "X0301", "PG301", "P-301", "P+301", "P0x30",
                           "P0000", "\xff\xff\xff\xff\xff"})
    EXPECT_EQ(description_of(text), "") << text;
}

TEST(CodesTest, SmallLettersAreTheSame) {
  EXPECT_EQ(description_of("p0301"), "Cylinder 1 misfires");
  EXPECT_EQ(description_of("p0aa6"), description_of("P0AA6"));
}

// A row out of order would hide others from the search.
TEST(CodesTest, RowsAreSortedAndFound) {
  for (const auto& [letter, rows] : std::vector<std::pair<char, std::string_view>>{{'B', body_codes},
                                                                                   {'C', chassis_codes},
                                                                                   {'P', engine_codes},
                                                                                   {'P', transmission_codes},
                                                                                   {'P', electric_codes},
                                                                                   {'P', more_engine_codes},
                                                                                   {'P', more_transmission_codes},
                                                                                   {'P', powertrain_codes},
                                                                                   {'P', cylinder_codes},
                                                                                   {'U', network_codes},
                                                                                   {'U', power_codes}}) {
    ASSERT_EQ(rows.front(), '\n');
    ASSERT_EQ(rows.back(), '\n');
    std::string before;
    for (size_t at = 1; at < rows.size(); at = rows.find('\n', at) + 1) {
      const auto code = letter + std::string{rows.substr(at, 4)};
      EXPECT_LT(before, code);
      EXPECT_NE(description_of(code), "") << code;
      before = code;
    }
  }
}

} // namespace overwatch::vehicles
