#include "runtime/vehicles/tables/codes.hpp"

namespace overwatch::vehicles {

// P0A to P0E: hybrid and electric drives, batteries and chargers.
const std::string_view electric_codes = R"(
0A00 motor electronics coolant temperature sensor A|erlhi
0A05 motor electronics coolant pump A|ouv
0A08 status line of the DC/DC converter|eL
0A0A safety interlock A of the high-voltage system|eRLHI
0A0F Engine did not start
0A10 status line of the DC/DC converter|H
0A11 enable line of DC/DC converter|wLH
0A14 engine mount A|ouv
0A17 motor torque sensor|erl
0A1A generator control unit|f
0A1Bx2 drive motor #A control unit|p
0A1D hybrid control unit A|f
0A1E starter generator control unit|f
0A1F battery energy control unit A|p
0A20 motor torque sensor|hi
0A22 generator torque sensor|erlhi
0A27 power-off line of the high-voltage battery|eLH
0A2A drive motor A temperature sensor A|erlhi
0A2F drive motor A|^
0A30 drive motor B temperature sensor|erlhi
0A35 drive motor B|^
0A36 generator temperature sensor|erlhi
0A3B generator A|^
0A3Cx2 drive motor #A inverter|^
0A3E generator inverter|^
0A3F drive motor A position sensor|erlhi
0A44 Drive motor A runs too fast (position sensor)
0A45 drive motor B position sensor|erlhi
0A4A Drive motor B runs too fast (position sensor)
0A4B generator position sensor|erlhi
0A50 Generator runs too fast (position sensor)
0A51x2 drive motor #A current sensor|erlh
0A59 generator current sensor|erlh
0A5D drive motor A phase U current|~
0A5E drive motor A phase U|<>
0A60 drive motor A phase V current|~
0A61 drive motor A phase V|<>
0A63 drive motor A phase W current|~
0A64 drive motor A phase W|<>
0A66 drive motor B phase U current|~
0A67 drive motor B phase U|<>
0A69 drive motor B phase V current|~
0A6A drive motor B phase V|<>
0A6C drive motor B phase W current|~
0A6D drive motor B phase W|<>
0A6F generator phase U current|~
0A70 generator phase U|<>
0A72 generator phase V current|~
0A73 generator phase V|<>
0A75 generator phase W current|~
0A76 generator phase W|<>
0A78x2 drive motor #A inverter|p
0A7A generator inverter|p
0A7B battery energy control unit|G
0A7C motor electronics|^
0A7D charge level of the high-voltage battery|-
0A7E high-voltage battery pack A|^
0A7F High-voltage battery A is worn
0A80 High-voltage battery has to be replaced
0A81 cooling fan 1 of the high-voltage battery|o91uv
0A86 14 V power supply unit current sensor A|erlhi
0A8B 14 V power supply unit|x
0A8C 14 V power supply unit system voltage|7-+
0A8F 14 V power supply unit system|p
0A90x2 drive motor #A|p
0A92 hybrid generator|p
0A93 inverter A cooling system|p
0A94 DC/DC converter A|p
0A95 high-voltage fuse A|f
0A96 cooling fan 2 of the high-voltage battery|o91uv
0A9B temperature sensor A of the high-voltage battery|erlhi
0AA0 positive contactor of the high-voltage battery|eCO
0AA3 negative contactor of the high-voltage battery|eCO
0AA6 High-voltage system has lost its insulation
0AA7 insulation sensor of the high-voltage battery|erlhi
0AACx2 air temperature sensor #A of the high-voltage battery|erlhi
0AB6 engine mount B|ouv
0AB9 hybrid or electric drive system|p
0ABA voltage sensor A of the high-voltage battery pack|erlhi
0ABF current sensor A of the high-voltage battery|erlhi
0AC4 hybrid control unit|G
0AC5x2 temperature sensor #B of the high-voltage battery|erlhi
0ACF cooling fan 3 of the high-voltage battery|o91uv
0AD4 High-voltage battery gets too little cooling air
0AD5 air valve A of the high-voltage battery|oquv
0AD9 positive contactor of the high-voltage battery|oquv
0ADD negative contactor of the high-voltage battery|oquv
0AE1 precharge contactor of the high-voltage battery|eCO
0AE4 precharge contactor A of the high-voltage battery|oquv
0AE8 temperature sensor D of the high-voltage battery|erlhi
0AEDx2 drive motor inverter temperature sensor #A|erlhi
0AF7 14 V power supply unit|^
0AF8 Voltage of the high-voltage battery has a fault
0AF9 system voltage of the high-voltage battery|7-+
0AFC sensor unit of the high-voltage battery|f
0AFD temperature inside the high-voltage battery|-
0AFE Voltage of the high-voltage battery is too low to be stepped up
0AFF System voltage is too low to be stepped down
0B00 electric transmission fluid pump motor phase U current|~
0B01 electric transmission fluid pump motor phase U|<>
0B03 electric transmission fluid pump motor phase V current|~
0B04 electric transmission fluid pump motor phase V|<>
0B06 electric transmission fluid pump motor phase W current|~
0B07 electric transmission fluid pump motor phase W|<>
0B09 electric transmission fluid pump A motor|tyz
0B0C Electric transmission fluid pump A leaks
0B0D electric transmission fluid pump motor control unit|f
0B0E current sensor B of the high-voltage battery|erlhi
0B13 current sensors A and B of the high-voltage battery|=
0B14x3 voltage sensor #B of the high-voltage battery pack|erlhi
0B23x4 voltage of high-voltage battery #A|~7-+
0B33 service plug of the high-voltage system|eRLH
0B37 Service plug of the high-voltage system is open
0B38 motor electronics coolant pump B|ouv
0B3Bx26 voltage sensor #A of the high-voltage battery|erlhi
0BBD Cells of the high-voltage battery differ more than allowed
0BBE Cells of the high-voltage battery differ in voltage
0BBF cooling fan of the high-voltage battery|tyz
0BC2 temperature sensor E of the high-voltage battery|erlhi
0BC7 cooling fan 1 of the high-voltage battery|WXYZJ
0BCC generator inverter temperature sensor A|erlhi
0BD1x4 drive motor inverter temperature sensor #C|erlhi
0BE5x3 drive motor A phase #U current sensor|erlh
0BF1x3 drive motor B phase #U current sensor|erlh
0BFDx2 drive motor #A phase U-V-W current sensor|%
0BFF drive motor A current|~
0C00 drive motor A|<>
0C02 drive motor B current|~
0C03 drive motor B|<>
0C05x2 drive motor #A phase U-V-W|wLH
0C0Bx2 drive motor #A inverter|tyz
0C11x3 drive motor A inverter phase #U|^
0C14x3 drive motor B inverter phase #U|^
0C17x2 drive motor #A position sensor|N
0C19x2 drive motor #A torque delivered|~
0C1B electric transmission fluid pump control unit|^
0C1C electric transmission fluid pump temperature sensor in the control unit|erlh
0C20 electric transmission fluid pump phase U-V-W|wLH
0C23 electric transmission fluid pump control unit|wLH
0C26 electric transmission fluid pump A motor current|~
0C27 electric transmission fluid pump A motor|<>
0C29 electric transmission fluid pump A driver|R
0C2A electric transmission fluid pump A motor|T
0C2B electric transmission fluid pump control unit|FXYZ
0C2F Control unit fails its internal check of the speed sensors of drive motor, generator and engine
0C30 charge level of the high-voltage battery|+
0C31 inverter B cooling system|p
0C32 cooling system A of the high-voltage battery|p
0C33 temperature sensor F of the high-voltage battery|erlhi
0C38x2 DC/DC converter temperature sensor #A|emlhi
0C42 coolant temperature sensor A of the high-voltage battery|erlhi
0C47 coolant pump A of the high-voltage battery|ouvPtyz
0C4Ex2 drive motor #A position|B
0C50x2 drive motor #A position sensor A|erlhi
0C5Ax2 drive motor #A position sensor B|erlhi
0C64x2 generator position sensor #A|erlhi
0C6E temperature sensors A and B of the high-voltage battery|=
0C6F temperature sensors B and C of the high-voltage battery|=
0C70 temperature sensors C and D of the high-voltage battery|=
0C71 temperature sensors D and E of the high-voltage battery|=
0C72 temperature sensors E and F of the high-voltage battery|=
0C73x2 motor electronics coolant pump #A|P
0C75 High-voltage system discharges too fast
0C76 High-voltage system discharges too slowly
0C77 High-voltage system precharges too fast
0C78 High-voltage system precharges too slowly
0C79x2 drive motor #A inverter voltage|+
0C7B generator inverter voltage|+
0C7Cx2 temperature sensor #G of the high-voltage battery|erlhi
0C86 temperature sensors F and G of the high-voltage battery|=
0C87 temperature sensors G and H of the high-voltage battery|=
0C88x4 temperature sensor #I of the high-voltage battery|emlhi
0C9C 14 V power supply unit current sensor B|erlhi
0CA1 drive motor control unit|G
0CA2 DC/DC converter does not step the voltage down correctly
0CA3 DC/DC converter does not step the voltage up correctly
0CA4 charging voltage of the high-voltage battery|+
0CA5 discharging voltage of the high-voltage battery|+
0CA6 charging current of the high-voltage battery|>
0CA7 discharging current of the high-voltage battery|>
0CA8x4 temperature sensor #M of the high-voltage battery|erlhi
0CBC drive motor A coolant temperature sensor|erlhi
0CC1 drive motor A coolant pump|oquv
0CC5 14 V power supply unit current sensors A and B|=
0CC6 charge port door A open request switch wake-up|e
0CC7 charge port door A open request switch|erlhi
0CCC charge port door A position sensor|erlhi
0CD1 release of charge port door A|cquv
0CD5 coolant temperature sensor B of the high-voltage battery|erlhi
0CDA drive motor A position sensor C|erlhi
0CDF coolant valve A of the high-voltage battery|o91uv
0CE4 position sensor of the coolant valve of the high-voltage battery|erlhi
0CE9 power electronics coolant pump A|opuv
0CED enable line of power electronics coolant pump A|e
0CEE power electronics coolant temperature sensor A|erlhi
0CF3 charging pilot line|wRLHI
0CF8 charging pilot switch A|wmlhi01
0CFF coolant pump A of the high-voltage battery|T
0D00 ventilation switch of the charging pilot line|wmlhi01
0D07 positive charging contactor A|eCOoquv
0D0E negative charging contactor A|eCOoquv
0D15 safety interlock of battery charger A|wRLHI
0D1A coolant valve B of the high-voltage battery|o91uv
0D1F Control units disagree about date and time
0D20 battery charger A output voltage|~-
0D22 battery charger A output current|~
0D23 Output of battery charger A has a short
0D24 battery charger A|^
0D25 Battery charger precharges too fast
0D26 Battery charger precharges too slowly
0D27 battery charger input voltage|-+
0D29 battery charger input current|-+
0D2B charging pilot lamp|o
0D2C charge lamp A|o
0D2D drive motor A inverter voltage sensor A|erlhi
0D32 DC/DC converter A|^
0D33 DC/DC converter|>
0D34 Current of the high-voltage battery has a fault
0D35 current of the high-voltage battery|7
0D36 high-voltage battery system|<>
0D38 battery charger A input current sensor|erlhi
0D3D battery charger A input voltage sensor A|erlhi
0D42 14 V output voltage sensor of the battery charger|erlhi
0D47 14 V output current sensor of the battery charger|erlhi
0D4C high-voltage output voltage sensor of the battery charger|erlhi
0D51 high-voltage output current sensor of the battery charger|erlhi
0D56 plug detection A|erlhi
0D5B 14 V output power of the battery charger|~
0D5C high-voltage output power of the battery charger|~
0D5D Battery charger discharges too fast
0D5E Battery charger discharges too slowly
0D5F cooling fan 2 of the high-voltage battery|WXYZJ
0D64 enable line of cooling fan of the high-voltage battery|wLH
0D67 battery charger control unit A|p
0D68 air conditioning compressor motor voltage sensor A|emhli
0D6D air conditioning compressor motor voltage A|-+
0D6F air conditioning compressor motor|>
0D70 temperature sensor A in the control unit of the air conditioning compressor|emhli
0D75 driver temperature sensor in the control unit of the air conditioning compressor|emhli
0D7Ax3 air conditioning compressor motor phase #U|<>
0D80 battery charger input|wrlhi
0D85 battery charging output voltage|+
0D86x3 lamp #A at the charging plug|ouv
0D8F battery charger A cooling system|p
0D90 battery charger input frequency|!
0D91 lock of the charging plug|ouvq
0D95 release of the charging plug|ouvq
0D99 temperature sensor A of the charging plug|erlhi
0D9E lock sensor of charging plug A|erlhi
0DA3 drive motor B inverter voltage sensor A|erlhi
0DA8x2 high-voltage battery voltage and drive motor #A inverter voltage|=
0DAA Charging system has lost its insulation
0DAB cell balancing of the high-voltage battery|p
0DACx8 cell balancing #A of the high-voltage battery|e10R
0DCCx6 cell balancing #I of the high-voltage battery|f10p
0DE4 electric transmission fluid pump A motor|^
0DE5 charge lamp B|o
0DE6 cell voltage of the high-voltage battery|-+
0DE8 coolant valve C of the high-voltage battery|o91uv
0DED pedestrian alert control unit|wLH
0DF0x2 generator inverter temperature sensor #B|ei
0DF4x2 generator inverter temperature sensor #B|rlh
0DFA generator phase U-V-W current sensor|%
0DFB Generator position is beyond the limit of what can be learned
0DFC generator position sensor|N
0DFD battery charger coolant control valve|ouv
0E00x3 generator phase #U current sensor|erlh
0E0C generator phase U-V-W|wLH
0E0F generator inverter power supply A|wLH
0E12x2 coolant heater #A of the high-voltage battery|ouvP
0E1A coolant pump B of the high-voltage battery|ouvPD
0E1F coolant pump A of the high-voltage battery|D
0E20x3 coolant valve #A of the high-voltage battery|D
0E23x2 drive motor inverter temperature sensor #G|erlhi
0E2D Control unit fails its internal check of the high-voltage battery
0E2E battery charger A fuse|f
0E2Fx2 high-voltage fuse #B|f
0E31x2 DC/DC converter voltage sensor #A|emlhi
0E3B coolant pump of the high-voltage battery|ba
0E3D charging pilot lamp|uv
0E3Fx2 charge lamp #A|uv
0E43 hybrid control unit B|f
0E44x2 voltage sensor #E of the high-voltage battery pack|erlhi
0E4E Engine did not turn when it should start
0E4Fx2 motor electronics coolant pump #A|j
0E51 DC/DC converter current sensor A|erlhi
0E56 DC/DC converter input voltage|-+
0E58 DC/DC converter temperature sensor C|erlhi
0E5D enable line of DC/DC converter|I
0E5E battery charger control unit A processor|p
0E5F temperature A of the charging plug|+
0E60 battery charge mode|q
0E61 enable line of battery charger A|wLHR
0E65 battery charger|ouvq
0E69 charging pilot lamp|q
0E6A precharge contactor of the battery charger|eCOoquv
0E71 generator torque delivered|~
0E72 Charging pilot signal has too low a frequency
0E73 Charging pilot signal has too high a frequency
0E74 High-voltage system has lost its insulation inside the battery
0E75x2 coolant bypass valve #A|ouvqOC
0E81 auxiliary cooling system coolant temperature sensor A|erlh
0E85 battery charger B|^
0E86 battery charger B input voltage|-+
0E88 battery charger B input current|-+
0E8A battery charger B input current sensor|e
0E8B battery charger B input voltage sensor|e
0E8Cx2 drive motor #A inverter voltage sensor B|erlhi
0E96 DC/DC converter voltage sensor C|erlhi
0E9Bx2 DC/DC converter current sensor #B|erlhi
0EA5 DC/DC converter B|p^
0EA7 auxiliary cooling system|p
0EA8 air conditioning compressor motor voltage sensor B|erhli
0EAD air conditioning compressor motor current sensor|emlh
0EB1 air conditioning compressor motor phase U current sensor|ehlm
0EB5x2 air conditioning compressor motor phase #V current sensor|hlm
0EBB air conditioning compressor motor phase V current sensor|e
0EBC refrigerant temperature sensor A|ehlm
0EC0 air conditioning compressor motor phase W current sensor|e
0EC1 refrigerant temperature sensor B|ehlm
0EC5 air conditioning compressor motor speed sensor|m
0EC6 air conditioning power supply relay|ouv
0EC9 refrigerant valve A of the air conditioning|O
0ECA Several temperature sensors of the high-voltage battery disagree
0ECB Several voltage sensors of the high-voltage battery disagree
0ECCx2 voltage of high-voltage battery #E|~7-+
0ED4 generator phase X current|~
0ED5 generator phase X|<>
0ED7 generator phase Y current|~
0ED8 generator phase Y|<>
0EDA generator phase Z current|~
0EDB generator phase Z|<>
0EDDx5 High-voltage battery #B is worn
0EE2 refrigerant valve B of the air conditioning|OouvD
0EE7 temperature sensor B of the charging plug|erlhi
0EEC battery energy control unit B|p
0EED discharging of the high-voltage system|R
0EEE temperature B of the charging plug|+
0EEF drive motor A control unit|^
0EF0 Charging plug stays locked because high voltage is present
0EF1 drive motor C temperature sensor|emlhi^
0EF7x2 battery charger A input voltage sensor #B|erlh
)";

} // namespace overwatch::vehicles
