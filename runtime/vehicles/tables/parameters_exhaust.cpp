#include "runtime/vehicles/tables/parameters.hpp"

/// Parameters 0x81 to 0xB1, and later ones of their kind: mostly what comes out of an engine, and what is done about
/// it. The first byte of most says which of the readings behind it the vehicle has.
namespace overwatch::vehicles {

namespace {

constexpr scale in_grams_per_liter{"g/L", 0, 1, 10'000};
constexpr scale in_mass_flow{"kg/h", 0, 1, 20};
constexpr uint32_t not_available = 0xFFFE; // the one above it says so

// Time in which devices worked that raise emissions, two timers each.
parameter_fields device_times(uint8_t id, int first_device, std::string_view description) {
  parameter_fields result{id, description, {}};
  for (int8_t i = 0; i < 5; ++i) {
    const auto name = "emission_device_" + std::to_string(first_device + i) + "_time_";
    result.fields.push_back(u32(name + "1", in_seconds, static_cast<uint8_t>(1 + 8 * i)).when(i));
    result.fields.push_back(u32(name + "2", in_seconds, static_cast<uint8_t>(5 + 8 * i)).when(i));
  }
  return result;
}

// Four sensors, each with a bit that says that it has no result now.
std::vector<field> nox_sensors(const std::string& front, int first_sensor) {
  std::vector<field> result;
  for (int8_t i = 0; i < 4; ++i) {
    const auto place = "b" + std::to_string(1 + i / 2) + "s" + std::to_string(first_sensor + i % 2);
    result.push_back(u16(front + place, in_ppm, static_cast<uint8_t>(1 + 2 * i))
                       .when(i)
                       .unless(static_cast<int8_t>(i + 4))
                       .up_to(not_available));
  }
  return result;
}

std::vector<field> wide_oxygen_sensors(int first_sensor) {
  std::vector<field> result;
  for (int8_t i = 0; i < 8; ++i) {
    const auto place = "b" + std::to_string(1 + i % 4 / 2) + "s" + std::to_string(first_sensor + i % 2);
    const auto first = static_cast<uint8_t>(1 + 2 * i);
    result.push_back(
      (i < 4 ? u16("exhaust_oxygen_" + place, in_oxygen, first) : u16("exhaust_lambda_" + place, in_wide_lambda, first))
        .when(i));
  }
  return result;
}

std::vector<field> later_exhaust_temperatures(const std::string& bank) {
  std::vector<field> result;
  for (int8_t i = 0; i < 4; ++i)
    result.push_back(
      u16("exhaust_temp_" + bank + "s" + std::to_string(i + 5), in_celsius_tenths, static_cast<uint8_t>(1 + 2 * i))
        .when(i));
  return result;
}

std::vector<named_value> indicator_modes() {
  return {{0, "off"}, {1, "on demand"}, {2, "short"}, {3, "continuous"}, {14, "error"}};
}

std::vector<named_value> inducement_states() { return {{0, "inactive"}, {1, "enabled"}, {2, "active"}}; }

std::vector<named_value> warning_lamp_states() { return {{0, "off"}, {1, "on"}, {2, "blinking"}}; }

std::vector<named_value> inducement_reasons(int low) {
  return {{1U << low, "reagent level low"},
          {2U << low, "wrong reagent"},
          {4U << low, "reagent consumption"},
          {8U << low, "nitrogen oxides too high"}};
}

std::vector<named_value> first_inducement() {
  auto result = inducement_reasons(0);
  result.push_back({0x80, "active"});
  return result;
}

std::vector<parameter_fields> up_to_9f() {
  return {
    device_times(0x81, 1, "Run time of auxiliary emission control devices (AECD) 1 to 5"),
    device_times(0x82, 6, "Run time of auxiliary emission control devices (AECD) 6 to 10"),
    {0x83, "Nitrogen oxides in the exhaust", nox_sensors("nox_", 1)},
    {0x84, "Manifold surface temperature", {u8("manifold_temp", in_celsius)}},
    {0x85,
     "NOx reagent system",
     {u16("reagent_rate", {"L/h", 0, 1, 200}, 1).when(0), u16("demanded_reagent_rate", {"L/h", 0, 1, 200}, 3).when(1),
      u8("reagent_level", in_percent, 5).when(2), u32("time_with_nox_warning", in_seconds, 6).when(3)}},
    {0x86,
     "Particulates in the exhaust",
     {u16("particulates_b1s1", {"mg/m3", 0, 1, 80}, 1).when(0),
      u16("particulates_b2s1", {"mg/m3", 0, 1, 80}, 3).when(1)}},
    {0x87,
     "Intake manifold absolute pressure at two sensors",
     {u16("intake_pressure_a", in_kilopascal_32nds, 1).when(0),
      u16("intake_pressure_b", in_kilopascal_32nds, 3).when(1)}},
    {0x88,
     "SCR inducement status, now and in the last 40,000 km",
     {flags("reagent_inducement", first_inducement()),
      flags("reagent_inducement_to_10000_km", inducement_reasons(0), 1),
      flags("reagent_inducement_to_20000_km", inducement_reasons(4), 1),
      flags("reagent_inducement_to_30000_km", inducement_reasons(0), 2),
      flags("reagent_inducement_to_40000_km", inducement_reasons(4), 2),
      u16("inducement_distance_to_10000_km", in_kilometers, 3), u16("distance_in_10000_km_block", in_kilometers, 5),
      u16("inducement_distance_to_20000_km", in_kilometers, 7),
      u16("inducement_distance_to_30000_km", in_kilometers, 9),
      u16("inducement_distance_to_40000_km", in_kilometers, 11)}},
    device_times(0x89, 11, "Run time of auxiliary emission control devices (AECD) 11 to 15"),
    device_times(0x8A, 16, "Run time of auxiliary emission control devices (AECD) 16 to 20"),
    {0x8B,
     "Regeneration of the particulate filter and the NOx adsorber",
     {lamp("filter_regeneration", 1, 0).when(0),
      choice("filter_regeneration_type", {{0, "passive"}, {1, "active"}}, 1, 1, 1).when(1),
      lamp("nox_storage_regeneration", 1, 2).when(2), lamp("nox_storage_desulfurization", 1, 3).when(3),
      u8("filter_regeneration_due", in_percent, 2).when(4), u16("time_between_regenerations", in_minutes, 3).when(5),
      u16("distance_between_regenerations", in_kilometers, 5).when(6)}},
    {0x8C, "Oxygen and lambda in the exhaust, sensors 1 and 2", wide_oxygen_sensors(1)},
    {0x8D, "Throttle position G", {u8("throttle_position_g", in_percent)}},
    {0x8E, "Engine friction torque", {u8("friction_torque", in_torque)}},
    {0x8F,
     "Particulate matter sensors",
     {lamp("particulate_sensor_b1s1_measures", 1, 0).when(0), lamp("particulate_sensor_b1s1_regenerates", 1, 1).when(0),
      s16("particulate_sensor_b1s1", {"%", 0, 1, 100}, 2).when(1),
      lamp("particulate_sensor_b2s1_measures", 4, 0).when(2), lamp("particulate_sensor_b2s1_regenerates", 4, 1).when(2),
      s16("particulate_sensor_b2s1", {"%", 0, 1, 100}, 5).when(3)}},
    {0x90,
     "Malfunction indicator of a heavy vehicle",
     {choice("indicator_mode", indicator_modes(), 0, 2, 4),
      choice("indicator_strategy", {{0, "non-discriminatory"}, {1, "discriminatory"}}, 0, 0, 2),
      choice("emission_monitors", {{0, "complete"}, {1, "not complete"}}, 0, 6, 1),
      u16("hours_with_indicator", in_hours, 1)}},
    {0x91,
     "Malfunction indicator of a control unit in a heavy vehicle",
     {choice("unit_indicator_mode", indicator_modes(), 0, 0, 4), u16("unit_hours_with_indicator", in_hours, 1),
      u16("highest_b1_hours", in_hours, 3)}},
    {0x92,
     "Fuel system closed-loop control status",
     {lamp("fuel_pressure_1_closed_loop", 1, 0).when(0), lamp("injection_quantity_1_closed_loop", 1, 1).when(1),
      lamp("injection_timing_1_closed_loop", 1, 2).when(2), lamp("idle_balance_1_closed_loop", 1, 3).when(3),
      lamp("fuel_pressure_2_closed_loop", 1, 4).when(4), lamp("injection_quantity_2_closed_loop", 1, 5).when(5),
      lamp("injection_timing_2_closed_loop", 1, 6).when(6), lamp("idle_balance_2_closed_loop", 1, 7).when(7)}},
    {0x93, "Total hours with the MIL on", {u16("total_hours_with_indicator", in_hours, 1).when(0)}},
    {0x94,
     "Warnings for nitrogen oxides, and hours with each fault",
     {lamp("nox_warning", 1, 0).when(0), choice("nox_inducement_1", inducement_states(), 1, 1, 2).when(0),
      choice("nox_inducement_2", inducement_states(), 1, 3, 2).when(0),
      choice("nox_inducement_3", inducement_states(), 1, 5, 2).when(0),
      u16("hours_with_wrong_reagent", in_hours, 2).when(1).up_to(not_available),
      u16("hours_with_wrong_reagent_consumption", in_hours, 4).when(2).up_to(not_available),
      u16("hours_without_dosing", in_hours, 6).when(3).up_to(not_available),
      u16("hours_with_egr_fault", in_hours, 8).when(4).up_to(not_available),
      u16("hours_with_nox_monitoring_fault", in_hours, 10).when(5).up_to(not_available)}},
    {0x95,
     "Ammonia in the catalysts: target and actual",
     {u16("catalyst_a_target_ammonia", in_grams_per_liter, 1).when(0),
      u16("catalyst_a_ammonia", in_grams_per_liter, 3).when(1),
      u16("catalyst_b_target_ammonia", in_grams_per_liter, 5).when(2),
      u16("catalyst_b_ammonia", in_grams_per_liter, 7).when(3)}},
    {0x96,
     "Aftertreatment fuel dosing",
     {u16("exhaust_fuel_rate", {"g/s", 0, 1, 1200}, 1).when(0), u8("exhaust_injector_duty", in_percent, 3).when(1),
      u16("exhaust_fuel_pressure", {"kPa", 0, 1, 10}, 4).when(2)}},
    {0x97,
     "Mass of nitrogen oxides at the engine outlet and at the tailpipe",
     {u16("engine_nox_rate", {"g/s", 0, 1, 10'000}, 1).when(0).up_to(not_available),
      u16("tailpipe_nox_rate", {"g/s", 0, 1, 10'000}, 3).when(1).up_to(not_available)}},
    {0x98, "Exhaust gas temperature, bank 1, sensors 5 to 8", later_exhaust_temperatures("b1")},
    {0x99, "Exhaust gas temperature, bank 2, sensors 5 to 8", later_exhaust_temperatures("b2")},
    {0x9A,
     "Battery of a hybrid or electric vehicle",
     {u16("hybrid_battery_voltage", {"V", 0, 1, 64}, 2).when(1),
      s16("hybrid_battery_current", {"A", 0, 1, 10}, 4).when(2),
      choice("hybrid_charging", {{0, "sustaining"}, {1, "depleting"}}, 1, 0, 1).when(0),
      choice("hybrid_charging_mode", {{0, "sustaining"}, {1, "depleting"}, {2, "increasing"}}, 1, 1, 2).when(3)}},
    {0x9B,
     "Reagent in its tank",
     {u8("reagent_tank_level", in_percent, 3).when(3), u8("reagent_concentration", {"%", 0, 1, 4}, 1).when(1),
      u8("reagent_temp", in_celsius, 2).when(2),
      choice("reagent_type",
             {{0, "too much urea"}, {1, "too little urea"}, {2, "not reagent"}, {3, "right"}, {14, "sensor fault"}}, 0,
             4, 4)
        .when(0)}},
    {0x9C, "Oxygen and lambda in the exhaust, sensors 3 and 4", wide_oxygen_sensors(3)},
    {0x9D,
     "Fuel mass flow",
     {u16("engine_fuel_mass_rate", {"g/s", 0, 1, 50}), u16("vehicle_fuel_mass_rate", {"g/s", 0, 1, 50}, 2)}},
    {0x9E, "Exhaust mass flow", {u16("exhaust_flow", {"kg/h", 0, 1, 5})}},
    {0x9F,
     "Share of each fuel system",
     {u8("fuel_system_a_share_b1", in_percent, 1).when(0), u8("fuel_system_b_share_b1", in_percent, 2).when(1),
      u8("fuel_system_a_share_b2", in_percent, 3).when(2), u8("fuel_system_b_share_b2", in_percent, 4).when(3),
      u8("fuel_system_a_share_b3", in_percent, 5).when(4), u8("fuel_system_b_share_b3", in_percent, 6).when(5),
      u8("fuel_system_a_share_b4", in_percent, 7).when(6), u8("fuel_system_b_share_b4", in_percent, 8).when(7)}}};
}

std::vector<parameter_fields> from_a0() {
  return {
    {0xA0, "Supported PIDs 0xA1 to 0xC0", {whole("parameters_a1_c0", field_kind::supported, 4)}},
    {0xA1, "Nitrogen oxides in the exhaust, corrected", nox_sensors("corrected_nox_", 1)},
    {0xA2, "Fuel quantity per stroke", {u16("cylinder_fuel", {"mg/stroke", 0, 1, 32})}},
    {0xA3,
     "Pressure of the fuel vapor at two sensors",
     {s16("vapor_pressure_a", in_pascal_quarters, 1).when(0), s16("wide_vapor_pressure_a", in_pascal_twos, 3).when(1),
      s16("vapor_pressure_b", in_pascal_quarters, 5).when(2), s16("wide_vapor_pressure_b", in_pascal_twos, 7).when(3)}},
    {0xA4,
     "Transmission gear",
     {part("gear", in_count, 1, 4, 4).when(0), u16("gear_ratio", {"", 0, 1, 1000}, 2).when(1)}},
    {0xA5,
     "Dosing of reagent",
     {u8("reagent_dosing", {"%", 0, 1, 2}, 1).when(0).up_to(200),
      u16("reagent_used_this_drive", {"L", 0, 1, 2000}, 2).when(1)}},
    {0xA6, "Odometer", {u32("odometer", in_kilometer_tenths)}},
    {0xA7, "Nitrogen oxides in the exhaust, sensors 3 and 4", nox_sensors("nox_", 3)},
    {0xA8, "Nitrogen oxides in the exhaust, corrected, sensors 3 and 4", nox_sensors("corrected_nox_", 3)},
    {0xA9, "ABS disable switch", {lamp("abs_off_switch", 1, 0).when(0)}},
    {0xAA, "Configured vehicle speed limit", {u8("speed_limit", in_kilometers_per_hour)}},
    {0xAB,
     "Tank and rail of an alternative fuel",
     {u16("alternative_fuel_rail_pressure", in_kilopascal_32nds, 1).when(0),
      u8("alternative_fuel_rail_temp", in_celsius, 3).when(1),
      u16("alternative_fuel_tank_pressure", {"kPa", 0, 1, 8}, 4).when(2),
      u16("wide_alternative_fuel_tank_pressure", in_kilopascal, 6).when(3),
      u8("alternative_fuel_tank_temp", {"C", -128, 2}, 8).when(4)}},
    {0xAC,
     "Doser A for reagent",
     {u16("reagent_doser_a_highest_rate", {"kg/h", 0, 3, 10'000}, 2).when(1),
      u8("reagent_doser_a_mode", in_count, 1).when(0).up_to(253)}},
    {0xAE,
     "Pressure while fuel vapor is purged",
     {s16("purge_pressure", in_pascal_quarters, 1).when(0), s16("wide_purge_pressure", in_pascal_twos, 3).when(1)}},
    {0xAF, "Commanded fresh air flow", {u16("commanded_air_flow", in_mass_flow)}},
    {0xB0,
     "Mass of the recirculated exhaust gas",
     {u16("egr_flow_a", in_mass_flow, 1).when(0), u16("egr_flow_b", in_mass_flow, 3).when(1)}},
    {0xB1,
     "Fuel trims of a diesel",
     {u8("diesel_short_fuel_trim_1", in_trim, 2).when(2), u8("diesel_long_fuel_trim_1", in_trim, 3).when(3),
      u8("diesel_short_fuel_trim_2", in_trim, 4).when(4), u8("diesel_long_fuel_trim_2", in_trim, 5).when(5)}}};
}

std::vector<parameter_fields> from_c4() {
  return {{0xC4,
           "Time and number of faults in the control of particulates",
           {u32("particulate_fault_time", in_seconds), u32("particulate_faults", in_count, 4)}},
          {0xC6,
           "Warnings for particulates, and hours with each fault",
           {lamp("particulate_warning", 1, 0).when(0),
            choice("particulate_inducement_1", inducement_states(), 1, 1, 2).when(0),
            choice("particulate_inducement_2", inducement_states(), 1, 3, 2).when(0),
            choice("particulate_inducement_3", inducement_states(), 1, 5, 2).when(0),
            u16("hours_without_filter", in_hours, 2).when(1).up_to(not_available),
            u16("hours_with_reagent_injection_fault", in_hours, 4).when(2).up_to(not_available),
            u16("hours_with_particulate_monitoring_fault", in_hours, 6).when(3).up_to(not_available)}},
          {0xC8,
           "Warning lamps for nitrogen oxides and particulates",
           {choice("nox_warning_lamp", warning_lamp_states(), 0, 2, 2),
            choice("particulate_warning_lamp", warning_lamp_states(), 0, 4, 2),
            choice("shared_warning_lamp", warning_lamp_states(), 0, 0, 2)}},
          {0xC9, "Oxygen and lambda in the exhaust, sensors 5 and 6", wide_oxygen_sensors(5)},
          {0xCB,
           "Exhaust pressure at the second sensors",
           {u16("exhaust_pressure_b1s2", in_kilopascal_hundredths, 1).when(0),
            u16("exhaust_pressure_b2s2", in_kilopascal_hundredths, 3).when(1)}},
          device_times(0xDC, 21, "Run time of auxiliary emission control devices (AECD) 21 to 25")};
}

} // namespace

std::vector<parameter_fields> exhaust_parameters() {
  auto result = up_to_9f();
  for (auto* further : {&from_a0, &from_c4})
    for (auto& x : further())
      result.push_back(std::move(x));
  return result;
}

} // namespace overwatch::vehicles
