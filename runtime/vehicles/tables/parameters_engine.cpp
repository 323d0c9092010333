#include "runtime/vehicles/tables/parameters.hpp"

/// Parameters 0x61 to 0x80. The first byte of most says which of the readings behind it the vehicle has.
namespace overwatch::vehicles {

namespace {

constexpr scale in_rpm_tens{"rpm", 0, 10};

std::vector<named_value> loop_states() { return {{1, "open loop"}, {2, "closed loop"}, {3, "fault"}}; }

std::vector<named_value> emission_limit_states() {
  return {{0x01, "inside the control area"},
          {0x02, "outside the control area"},
          {0x04, "inside the maker's exception"},
          {0x08, "deficiency"}};
}

// Both turbochargers are told alike.
std::vector<field> turbo_temperatures(const std::string& turbo) {
  return {u8("turbo_" + turbo + "_compressor_inlet_temp", in_celsius, 1).when(0),
          u8("turbo_" + turbo + "_compressor_outlet_temp", in_celsius, 2).when(1),
          u16("turbo_" + turbo + "_turbine_inlet_temp", in_celsius_tenths, 3).when(2),
          u16("turbo_" + turbo + "_turbine_outlet_temp", in_celsius_tenths, 5).when(3)};
}

std::vector<field> filter_pressures(const std::string& bank) {
  return {s16("particulate_filter_" + bank + "_pressure_drop", in_kilopascal_hundredths, 1).when(0),
          u16("particulate_filter_" + bank + "_inlet_pressure", in_kilopascal_hundredths, 3).when(1),
          u16("particulate_filter_" + bank + "_outlet_pressure", in_kilopascal_hundredths, 5).when(2)};
}

std::vector<field> four_exhaust_temperatures(const std::string& bank) {
  std::vector<field> result;
  for (int8_t i = 0; i < 4; ++i)
    result.push_back(
      u16("exhaust_temp_" + bank + "s" + std::to_string(i + 1), in_celsius_tenths, static_cast<uint8_t>(1 + 2 * i))
        .when(i));
  return result;
}

} // namespace

std::vector<parameter_fields> engine_parameters() {
  return {
    {0x61, "Driver's demand engine torque", {u8("demanded_torque", in_torque)}},
    {0x62, "Actual engine torque", {u8("actual_torque", in_torque)}},
    {0x63, "Engine reference torque", {u16("reference_torque", {"Nm"})}},
    {0x64,
     "Available engine torque at idle and four other speeds",
     {u8("torque_at_idle", in_torque), u8("torque_at_point_2", in_torque, 1), u8("torque_at_point_3", in_torque, 2),
      u8("torque_at_point_4", in_torque, 3), u8("torque_at_point_5", in_torque, 4)}},
    {0x65,
     "Power take-off, gear and glow plug lamp",
     {lamp("power_take_off_output", 1, 0).when(0),
      choice("automatic_gearbox", {{0, "park or neutral"}, {1, "in gear"}}, 1, 1, 1).when(1),
      choice("manual_gearbox", {{0, "neutral or clutch pressed"}, {1, "in gear"}}, 1, 2, 1).when(2),
      lamp("glow_plug_lamp", 1, 3).when(3), part("recommended_gear", in_count, 1, 4, 4).when(4)}},
    {0x66,
     "Mass air flow at two sensors",
     {u16("mass_air_flow_a", {"g/s", 0, 1, 32}, 1).when(0), u16("mass_air_flow_b", {"g/s", 0, 1, 32}, 3).when(1)}},
    {0x67,
     "Engine coolant temperature at two sensors",
     {u8("coolant_temp_1", in_celsius, 1).when(0), u8("coolant_temp_2", in_celsius, 2).when(1)}},
    {0x68,
     "Intake air temperature at several sensors",
     {u8("intake_temp_b1s1", in_celsius, 1).when(0), u8("intake_temp_b1s2", in_celsius, 2).when(1),
      u8("intake_temp_b1s3", in_celsius, 3).when(2), u8("intake_temp_b2s1", in_celsius, 4).when(3),
      u8("intake_temp_b2s2", in_celsius, 5).when(4), u8("intake_temp_b2s3", in_celsius, 6).when(5)}},
    {0x69,
     "Exhaust gas recirculation: commanded, actual, error",
     {u8("egr_a_commanded", in_percent, 1).when(0), u8("egr_a_actual", in_percent, 2).when(1),
      u8("egr_a_error", in_trim, 3).when(2), u8("egr_b_commanded", in_percent, 4).when(3),
      u8("egr_b_actual", in_percent, 5).when(4), u8("egr_b_error", in_trim, 6).when(5)}},
    {0x6A,
     "Intake air of a diesel: commanded and actual position",
     {u8("intake_air_a_commanded", in_percent, 1).when(0), u8("intake_air_a_position", in_percent, 2).when(1),
      u8("intake_air_b_commanded", in_percent, 3).when(2), u8("intake_air_b_position", in_percent, 4).when(3)}},
    {0x6B,
     "EGR temperature",
     {u8("egr_temp_b1s1", in_celsius, 1).when(0).unless(4), u8("egr_temp_b1s2", in_celsius, 2).when(1).unless(5),
      u8("egr_temp_b2s1", in_celsius, 3).when(2).unless(6), u8("egr_temp_b2s2", in_celsius, 4).when(3).unless(7),
      u8("wide_egr_temp_b1s1", {"C", -10, 4}, 1).when(4), u8("wide_egr_temp_b1s2", {"C", -10, 4}, 2).when(5),
      u8("wide_egr_temp_b2s1", {"C", -10, 4}, 3).when(6), u8("wide_egr_temp_b2s2", {"C", -10, 4}, 4).when(7)}},
    {0x6C,
     "Throttle: commanded and actual position",
     {u8("throttle_a_commanded", in_percent, 1).when(0), u8("throttle_a_position", in_percent, 2).when(1),
      u8("throttle_b_commanded", in_percent, 3).when(2), u8("throttle_b_position", in_percent, 4).when(3)}},
    {0x6D,
     "Fuel rail: commanded and actual pressure, temperature",
     {u16("fuel_rail_a_commanded_pressure", in_ten_kilopascal, 1).when(0),
      u16("fuel_rail_a_pressure", in_ten_kilopascal, 3).when(1), u8("fuel_rail_a_temp", in_celsius, 5).when(2),
      u16("fuel_rail_b_commanded_pressure", in_ten_kilopascal, 6).when(3),
      u16("fuel_rail_b_pressure", in_ten_kilopascal, 8).when(4), u8("fuel_rail_b_temp", in_celsius, 10).when(5)}},
    {0x6E,
     "Injection control: commanded and actual pressure",
     {u16("injection_a_commanded_pressure", in_ten_kilopascal, 1).when(0),
      u16("injection_a_pressure", in_ten_kilopascal, 3).when(1),
      u16("injection_b_commanded_pressure", in_ten_kilopascal, 5).when(2),
      u16("injection_b_pressure", in_ten_kilopascal, 7).when(3)}},
    {0x6F,
     "Turbocharger compressor inlet pressure",
     {u8("turbo_a_inlet_pressure", in_kilopascal, 1).when(0).unless(2),
      u8("turbo_b_inlet_pressure", in_kilopascal, 2).when(1).unless(3),
      u8("wide_turbo_a_inlet_pressure", {"kPa", 0, 8}, 1).when(2),
      u8("wide_turbo_b_inlet_pressure", {"kPa", 0, 8}, 2).when(3)}},
    {0x70,
     "Boost pressure: commanded, actual, control status",
     {u16("boost_a_commanded_pressure", in_kilopascal_32nds, 1).when(0),
      u16("boost_a_pressure", in_kilopascal_32nds, 3).when(1),
      choice("boost_a_control", loop_states(), 9, 0, 2).when(2),
      u16("boost_b_commanded_pressure", in_kilopascal_32nds, 5).when(3),
      u16("boost_b_pressure", in_kilopascal_32nds, 7).when(4),
      choice("boost_b_control", loop_states(), 9, 2, 2).when(5)}},
    {0x71,
     "Variable geometry turbochargers: commanded, actual, control status",
     {u8("turbo_a_vanes_commanded", in_percent, 1).when(0), u8("turbo_a_vanes_position", in_percent, 2).when(1),
      choice("turbo_a_vanes_control", loop_states(), 5, 0, 2).when(2),
      u8("turbo_b_vanes_commanded", in_percent, 3).when(3), u8("turbo_b_vanes_position", in_percent, 4).when(4),
      choice("turbo_b_vanes_control", loop_states(), 5, 2, 2).when(5)}},
    {0x72,
     "Wastegates: commanded and actual position",
     {u8("wastegate_a_commanded", in_percent, 1).when(0), u8("wastegate_a_position", in_percent, 2).when(1),
      u8("wastegate_b_commanded", in_percent, 3).when(2), u8("wastegate_b_position", in_percent, 4).when(3)}},
    {0x73,
     "Exhaust pressure",
     {u16("exhaust_pressure_b1", in_kilopascal_hundredths, 1).when(0),
      u16("exhaust_pressure_b2", in_kilopascal_hundredths, 3).when(1)}},
    {0x74,
     "Turbocharger speed",
     {u16("turbo_a_rpm", in_rpm_tens, 1).when(0), u16("turbo_b_rpm", in_rpm_tens, 3).when(1)}},
    {0x75, "Temperatures of turbocharger A", turbo_temperatures("a")},
    {0x76, "Temperatures of turbocharger B", turbo_temperatures("b")},
    {0x77,
     "Charge air cooler temperature",
     {u8("charge_air_temp_b1s1", in_celsius, 1).when(0), u8("charge_air_temp_b1s2", in_celsius, 2).when(1),
      u8("charge_air_temp_b2s1", in_celsius, 3).when(2), u8("charge_air_temp_b2s2", in_celsius, 4).when(3)}},
    {0x78, "Exhaust gas temperature, bank 1", four_exhaust_temperatures("b1")},
    {0x79, "Exhaust gas temperature, bank 2", four_exhaust_temperatures("b2")},
    {0x7A, "Pressures at the particulate filter, bank 1", filter_pressures("b1")},
    {0x7B, "Pressures at the particulate filter, bank 2", filter_pressures("b2")},
    {0x7C,
     "Temperatures at the particulate filters",
     {u16("particulate_filter_b1_inlet_temp", in_celsius_tenths, 1).when(0),
      u16("particulate_filter_b1_outlet_temp", in_celsius_tenths, 3).when(1),
      u16("particulate_filter_b2_inlet_temp", in_celsius_tenths, 5).when(2),
      u16("particulate_filter_b2_outlet_temp", in_celsius_tenths, 7).when(3)}},
    {0x7D, "NOx not-to-exceed (NTE) control area status", {flags("nox_control_area", emission_limit_states())}},
    {0x7E,
     "Particulate not-to-exceed (NTE) control area status",
     {flags("particulate_control_area", emission_limit_states())}},
    {0x7F,
     "Total engine run time",
     {u32("total_run_time", in_seconds, 1).when(0), u32("total_idle_time", in_seconds, 5).when(1),
      u32("total_power_take_off_time", in_seconds, 9).when(2)}},
    {0x80, "Supported PIDs 0x81 to 0xA0", {whole("parameters_81_a0", field_kind::supported, 4)}}};
}

} // namespace overwatch::vehicles
