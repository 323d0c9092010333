#include "runtime/vehicles/tables/parameters.hpp"

/// Parameters 0xB2 to 0xDA: mostly of batteries and motors. Those of them that are about exhaust gas stand with their
/// kind.
namespace overwatch::vehicles {

namespace {

constexpr scale in_kilowatts{"kW", 0, 1, 20};
constexpr scale in_volts_20ths{"V", 0, 1, 20};
constexpr scale in_kilowatt_hours{"kWh"};
constexpr scale in_kilowatt_hour_tenths{"kWh", 0, 1, 10};
constexpr scale in_kilowatt_hour_thousandths{"kWh", 0, 1, 1000};
constexpr scale in_charge_level{"%", 0, 1, 640};
constexpr uint32_t full_charge = 64'000;

// What the whole battery has, and each of its packs that are there.
parameter_fields battery(uint8_t id, std::string_view description, const std::string& what, const scale& how,
                         uint8_t size, uint32_t highest = UINT32_MAX) {
  const auto reading = [&](const std::string& name, int place) {
    auto result = u8(name, how, static_cast<uint8_t>(1 + size * place)).up_to(highest);
    result.size = size;
    return result;
  };
  parameter_fields result{id, description, {reading("drive_battery_" + what, 0)}};
  for (int8_t i = 0; i < 8; ++i)
    result.fields.push_back(
      reading("drive_battery_" + std::string(1, static_cast<char>('a' + i)) + "_" + what, i + 1).when(i));
  return result;
}

parameter_fields motors(uint8_t id, std::string_view description, const std::string& what, const scale& how) {
  parameter_fields result{id, description, {}};
  for (int8_t i = 0; i < 8; ++i)
    result.fields.push_back(
      s16("motor_" + std::string(1, static_cast<char>('a' + i)) + "_" + what, how, static_cast<uint8_t>(1 + 2 * i))
        .when(i));
  return result;
}

std::vector<parameter_fields> battery_parameters() {
  return {
    {0xB2, "Health of the drive battery", {u8("battery_health", in_percent)}},
    battery(0xB3, "Power that charges the drive battery", "charging_power", in_kilowatts, 2),
    battery(0xB4, "Temperature of the drive battery", "temp", in_celsius, 1),
    battery(0xB5, "Current of the drive battery", "current", {"A", -32'000, 1, 20}, 2),
    battery(0xB6, "Voltage of the drive battery", "voltage", in_volts_20ths, 2),
    {0xB7,
     "Temperatures in the drive battery",
     {u8("lowest_cell_temp", in_celsius, 1).when(0), u8("highest_cell_temp", in_celsius, 2).when(1),
      u8("average_cell_temp", in_celsius, 3).when(2), u8("battery_bus_bar_temp", in_celsius, 4).when(3),
      u8("battery_coolant_temp", in_celsius, 5).when(4)}},
    {0xB8, "Drive battery operating time since its cells were balanced", {u16("time_since_balancing", in_minutes)}},
    {0xB9,
     "Lowest and highest voltage of a cell",
     {u16("lowest_cell_voltage", {"V", 0, 1, 1000}), u16("highest_cell_voltage", {"V", 0, 1, 1000}, 2)}},
    {0xBA,
     "Current charge and discharge limits of the drive battery",
     {u8("battery_power_available", in_percent), s16("battery_charging_limit", {"A", 0, 1, 10}, 1),
      s16("battery_discharging_limit", {"A", 0, 1, 10}, 3)}},
    battery(0xBB, "Lifetime energy into the drive battery", "energy_in", in_kilowatt_hours, 4),
    battery(0xBC, "Lifetime energy out of the drive battery", "energy_out", in_kilowatt_hours, 4),
    battery(0xBD, "Energy throughput of the drive battery", "energy_throughput", in_kilowatt_hour_tenths, 4),
    battery(0xBE, "Health of the drive battery and its packs", "health", {"%", 0, 2, 5}, 1, 250),
    battery(0xBF, "Recommended minimum state of charge of the drive battery", "lowest_good_charge", in_charge_level, 2,
            full_charge),
    {0xC0, "Supported PIDs 0xC1 to 0xE0", {whole("parameters_c1_e0", field_kind::supported, 4)}},
    battery(0xC1, "Recommended maximum state of charge of the drive battery", "highest_good_charge", in_charge_level, 2,
            full_charge),
    battery(0xC2, "Available energy of the drive battery", "capacity", in_kilowatt_hour_thousandths, 3)};
}

std::vector<parameter_fields> other_parameters() {
  return {
    {0xC3,
     "Fuel level in two tanks",
     {u8("fuel_level_a", in_percent, 1).when(0), u8("fuel_level_b", in_percent, 2).when(1)}},
    {0xC5,
     "Fuel pressure on the low side",
     {u16("low_fuel_pressure_a", {"kPa", 0, 79, 1000}, 1).when(0),
      u16("low_fuel_pressure_b", {"kPa", 0, 79, 1000}, 3).when(1)}},
    {0xC7,
     "Distance since the control unit was programmed or replaced",
     {u16("distance_since_programming", in_kilometers)}},
    motors(0xCC, "Speed of the motors", "rpm", {"rpm"}),
    motors(0xCD, "Torque of the motors", "torque", {"Nm"}),
    {0xCE,
     "Pressure of the fuel vapor at two more sensors",
     {s16("vapor_pressure_c", in_pascal_quarters, 1).when(0), s16("wide_vapor_pressure_c", in_pascal_twos, 3).when(1),
      s16("vapor_pressure_d", in_pascal_quarters, 5).when(2), s16("wide_vapor_pressure_d", in_pascal_twos, 7).when(3)}},
    {0xCF,
     "Temperature of the catalysts",
     {u16("catalyst_temp_a", in_celsius_tenths, 1).when(0), u16("catalyst_temp_b", in_celsius_tenths, 3).when(1),
      u16("catalyst_temp_c", in_celsius_tenths, 5).when(2), u16("catalyst_temp_d", in_celsius_tenths, 7).when(3)}},
    {0xD0,
     "Reserve of the drive battery",
     {u16("distance_since_health_update", in_kilometers, 1).when(0),
      u16("battery_reserve", in_kilowatt_hour_tenths, 3).when(1),
      u16("initial_battery_reserve", in_kilowatt_hour_tenths, 5).when(2)}},
    {0xD1,
     "Charging of the drive battery",
     {u16("charging_power_limit", in_kilowatts), u16("charging_power", in_kilowatts, 2)}},
    {0xD2,
     "Remaining share of the certified energy and range",
     {u8("certified_energy", in_percent, 1).when(0), u8("certified_range", in_percent, 2).when(1)}},
    {0xD3, "Engine odometer", {u32("engine_odometer", in_kilometer_tenths)}},
    {0xD4, "Power of the drive battery; positive while charging", {s32("battery_power", {"kW", 0, 36, 10'000'000})}},
    {0xD5,
     "Fuel cell",
     {u16("fuel_cell_voltage", in_volts_20ths, 1).when(0), u16("fuel_cell_fuel_rate", {"g/s", 0, 1, 2000}, 3).when(1),
      u16("fuel_cell_current", {"A", 0, 72, 1000}, 5).when(2),
      u32("fuel_cell_power", {"kW", 0, 36, 100'000}, 7).when(3)}},
    {0xD6, "Drive cycles since codes were cleared", {u16("drives_since_clear", in_count)}},
    {0xD7,
     "Doser B for reagent",
     {u8("reagent_doser_b", {"%", 0, 1, 2}, 1).when(0).up_to(200),
      u8("reagent_doser_b_mode", in_count, 2).when(1).up_to(253),
      u16("reagent_doser_b_highest_rate", {"kg/h", 0, 3, 10'000}, 3).when(2)}},
    {0xD8,
     "Whether the capacity of the drive battery is calculated",
     {choice("battery_capacity_calculation", {{0, "not ready"}, {1, "ready"}})}},
    {0xD9,
     "Energy of the drive battery, as calculated",
     {u32("calculated_battery_energy", in_kilowatt_hour_thousandths)}},
    {0xDA, "Current of the drive battery; positive while charging", {s32("battery_current", {"A", 0, 36, 10'000})}}};
}

} // namespace

std::vector<parameter_fields> propulsion_parameters() {
  auto result = battery_parameters();
  for (auto& x : other_parameters())
    result.push_back(std::move(x));
  return result;
}

} // namespace overwatch::vehicles
