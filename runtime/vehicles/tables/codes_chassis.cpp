#include "runtime/vehicles/tables/codes.hpp"

namespace overwatch::vehicles {

// C00 to C06: brakes, steering and all-wheel drive.
const std::string_view chassis_codes = R"(
0001x2 valve #1 in channel A of the traction control|f
0003x2 valve #1 in channel B of the traction control|f
0010 ABS inlet valve of the left front wheel has a fault
0011 ABS outlet valve of the left front wheel has a fault
0012 ABS releases the brake of the left front wheel for too long
0014 ABS inlet valve of the right front wheel has a fault
0015 ABS outlet valve of the right front wheel has a fault
0016 ABS releases the brake of the right front wheel for too long
0018 ABS inlet valve of the left rear wheel has a fault
0019 ABS outlet valve of the left rear wheel has a fault
001A ABS releases the brake of the left rear wheel for too long
001C ABS inlet valve of the right rear wheel has a fault
001D ABS outlet valve of the right rear wheel has a fault
001E ABS releases the brake of the right rear wheel for too long
0020 ABS pump motor has a fault in its control
0021 brake booster|p
0022 brake booster solenoid|f
0023 Stop lamp has a fault in its control
0024 brake pedal feedback pressure solenoid|e
0025 brake pedal feedback pressure sensor|e
0030 sensor ring of the left front wheel|f
0031 left front wheel speed sensor|fs
0033 sensor ring of the right front wheel|f
0034 right front wheel speed sensor|fs
0036 sensor ring of the left rear wheel|f
0037 left rear wheel speed sensor|fs
0039 sensor ring of the right rear wheel|f
003A right rear wheel speed sensor|fs
003C sensor ring of the rear axle|f
003D rear wheel speed sensor|fs
003F Wheel speed sensors report different directions
0040x2 brake pedal switch #A|f
0042x2 brake pedal position sensor #A|e
0044x2 brake pressure sensor #A|f
0046 Brake pressure sensors A and B disagree
0047 brake booster pressure sensor|f
0048 brake booster travel sensor|f
0049 brake fluid level|~
004A brake lining wear sensor|f
004B brake fluid level switch|w
004C brake booster motor A position sensor|B
004D brake system pressure|2
004E brake system pressure control valve actuator|S
004F ABS control unit|^
0051 steering wheel position sensor|f
0052x4 steering wheel position sensor signal #A|f
0061 lateral acceleration sensor|f
0062 longitudinal acceleration sensor|f
0063 yaw rate sensor|f
0064 roll rate sensor|f
0065 vertical acceleration sensor|f
0069 yaw rate and longitudinal acceleration sensor|f
006A multi-axis acceleration sensor|f
006B Stability control works for too long
006C stability system|f
0071 status signal of the four-wheel drive|f
0072 brake|^
0073 delivered driving torque|~
0074 requested driving torque|~
0075 brake pedal position|p
0076 Control signal of the traction control has a fault
0077 Tire pressure is too low
0078 Tire diameter is wrong
0079 variable effort steering|f
0081 ABS malfunction indicator|f
0082 brake system malfunction indicator|f
0083 tire pressure monitor malfunction indicator|f
0084 traction active indicator|f
0085 traction disable indicator|f
0086 vehicle dynamics indicator|f
0089 traction control disable switch|f
008A Mode of the traction control has a fault
0090 all-wheel drive power transfer unit actuator|f
0091x2 all-wheel drive power transfer unit position sensor #A|f
0093 all-wheel drive power transfer unit temperature sensor|f
0094 all-wheel drive rear differential unit temperature sensor|f
0095 all-wheel drive rear differential unit actuator A|f
0096 all-wheel drive rear differential unit actuator A data|f
0097 all-wheel drive rear differential unit actuator B|f
0098 all-wheel drive rear differential unit actuator B data|f
0099x3 all-wheel drive rear differential unit actuator A position sensor #A|f
009C all-wheel drive rear differential unit actuator A position sensor|%
009Dx3 all-wheel drive rear differential unit actuator B position sensor #A|f
00A0 all-wheel drive rear differential unit actuator B position sensor|%
00A1 driveline control unit|f
00A2 driveline control unit power transfer unit control circuit driver|f
00A3x2 driveline control unit rear differential unit #A control circuit driver|f
00A5 driveline control unit transfer case unit control circuit driver|f
00A6 all-wheel drive transfer case unit actuator|f
00A7x2 all-wheel drive transfer case unit actuator position sensor #A|f
0500 left front wheel speed sensor A|wmlhi%
0506 right front wheel speed sensor A|wmlhi%
050C left rear wheel speed sensor A|wmlhi%
0512 right rear wheel speed sensor A|wmlhi%
0518 left front wheel speed sensor|M
0519 right front wheel speed sensor|M
051A left rear wheel speed sensor|M
051B right rear wheel speed sensor|M
051Cx2 multi-axis acceleration sensor unit #A|pKI%f
0526 steering angle sensor unit|fMpK%
052B ABS pump motor|Povut
0530x2 motor control #A|pwHLt
053A ABS valves|Kt
053C one of the wheel speed sensors|p
053Dx2 brake pressure sensor #A|mlhw
0545 Vehicle identification number in the brake control unit is missing or wrong
0546 Vehicle identification number in a control unit is missing or wrong
0547 vacuum sensor|ty
0549x2 vacuum sensor #A|wmlh
0551 longitudinal acceleration sensor|wmlh
0555 left front wheel speed sensor A|5
0556 right front wheel speed sensor A|5
0557 left rear wheel speed sensor A|5
0558 right rear wheel speed sensor A|5
0559 Rear power steering control unit does not work correctly
055A ABS pump motor A|zyx
055D Brake circuit B leaks
055E Brake circuit A leaks
055F hydraulic unit of the brakes|p
0560 brake pressure sensor A|K
0561 vacuum sensors A and B|=
0562 brake pedal position sensor|t
0563 ABS control unit|p
0564 ABS control unit system voltage|-+
0566 brake booster solenoid|wLHR
056A brake booster pressure sensor|s
056Bx2 brake pressure sensor #A|i
056D brake pedal position sensor|yz
056F brake booster travel sensor|lh
0571x2 brake pressure sensor #C|lhwr
0579 brake booster temperature sensor B|lhwri
057E brake booster temperature sensors A and B|=
057Fx2 brake booster motor #A phase U-V-W|wLHR
0587x2 brake booster motor #A position sensor|wlhr
058F regeneration torque|~
0590x2 brake booster motor #A phase U-V-W|><
0594 brake booster motor A|p
0595 brake booster internal power driver|p
0596 brake booster motor A current sensor|r
0597x2 brake system control unit #A|p
0599 brake booster control unit|K
059A rear power steering control unit|K
059Bx3 brake pressure sensor #B|K
059E brake pressure sensor E|Klhwm
05A3 wheel speed sensors|zy
05A5 ABS pump motor supply voltage B|w+-~
05A9 supply voltages A and B of the ABS pump motor|=
05AA ABS pump motor|^
05AB brake blending separation valve|pC
05AD brake blending system|p
05AE ABS pump motor calibration|N
05AF brake booster motor B current sensor|r
05B0x2 Brake circuit #C leaks
05B2 steering wheel angle sensor signal and yaw rate sensor signal|=
05B3 brake booster temperature sensor C|lhwri
05B8x2 brake booster motor #A position sensor|tyzx
05C0x2 brake pedal position sensor #A|N
05C2 brake booster motor A|^s
05C4 brake pressure sensor F|Krlhw
05C9 brake pressure sensor|s
05CA voltage of brake master cylinder sensor A|+-
05CC brake master cylinder sensor A|r
05CD voltage of brake master cylinder sensor B|+-
05CF brake master cylinder sensor B|r
05D0 brake master cylinder sensors A and B|=
05D1 brake master cylinder sensor|s
05D2 Piston of the brake master cylinder goes too far
05D3 Driver presses the brake harder than expected
05D4 brake master cylinder sensor calibration|N
05D5 brake master cylinder cut off valve|f
05D6 power steering control unit processor|p
05D7 brake transmission shift interlock (BTSI)|c
05D8 all-wheel drive clutch A actuator|oquv
05DC all-wheel drive clutch A|^
05DD All-wheel drive clutch A performs poorly or stays disengaged
05DE all-wheel drive clutch A|6
05DF All-wheel drive clutch A does not engage correctly
05E0 all-wheel drive clutch A position sensor|erlhi
05E5 all-wheel drive clutch A position|N
05E6 All-wheel drive clutch A position differs from the commanded one
05E7 all-wheel drive clutch B actuator|oquv
05EB all-wheel drive clutch B|^
05EC All-wheel drive clutch B performs poorly or stays disengaged
05ED all-wheel drive clutch B|6
05EE All-wheel drive clutch B does not engage correctly
05EF All-wheel drive clutch B position differs from the commanded one
05F0 rear drive shaft speed sensor|lhier
05F5 all-wheel drive range actuator|oquv^
05FA All-wheel drive range actuator performs poorly or is stuck
05FB all-wheel drive range actuator position sensor|erlh
05FF all-wheel drive range actuator position|N
0600 All-wheel drive range actuator position differs from the commanded one
0601 active air dam|ouvq
0605 steering wheel angle sensor|wlhr
0609 park brake switch|eS
060B left park brake actuator|ouv91
0610 right park brake actuator|ouv91
0615 park brake control unit|oquv
0619x2 brake pedal position sensor #A offset|B
061B Engine control unit has switched off the traction control
061C variable effort steering actuator|ouvq
0620 variable effort steering lock/safety actuator|ouvq
0624 variable effort steering sensor|erlh
0628 variable effort steering unit|p
0629 variable effort steering control unit|5
062A variable effort steering unit|^
062B variable effort steering unit temperature|-
062C brake booster motor B|p
062D ABS valves|p
062E active air dam|yzS
0631 front axle disconnect actuator|f
0632 front axle disconnect|c
0633 front half shaft speed sensor|f
0634 brake pressure sensors A and B|=
0635x2 brake pressure sensor #G|whlm
063Dx5 brake pressure sensor #J|whlm
0651 left front wheel speed sensor B|wmlhi%5
0658 right front wheel speed sensor B|wmlhi%5
065F left rear wheel speed sensor B|wmlhi%5
0666 right rear wheel speed sensor B|wmlhi%5
066D brake chamber pressure sensor|f
066E brake chamber pressure|+-
)";

} // namespace overwatch::vehicles
