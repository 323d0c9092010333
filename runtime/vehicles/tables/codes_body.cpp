#include "runtime/vehicles/tables/codes.hpp"

namespace overwatch::vehicles {

// B00 and B01: airbags and belts, and what helps the driver.
const std::string_view body_codes = R"(
0001x3 stage #1 of the driver's front airbag|A
0004 driver's knee airbag|A
0005 collapsible steering column|A
0010x3 stage #1 of the front passenger's front airbag|A
0013 front passenger's knee airbag|A
0018x3 stage #1 of the center front airbag|A
0020 left side airbag|A
0021x2 left curtain airbag #1|A
0028 right side airbag|A
0029x2 right curtain airbag #1|A
0030 second-row left side airbag|A
0031x3 stage #1 of the second-row left front airbag|A
0038 second-row right side airbag|A
0039x3 stage #1 of the second-row right front airbag|A
0040 third-row left side airbag|A
0041x3 stage #1 of the third-row left front airbag|A
0048 third-row right side airbag|A
0049x3 stage #1 of the third-row right front airbag|A
0050 driver's belt buckle sensor|f
0051 front center belt buckle sensor|f
0052 front passenger's belt buckle sensor|f
0053 second-row left belt buckle sensor|f
0054 second-row center belt buckle sensor|f
0055 second-row right belt buckle sensor|f
0056 third-row left belt buckle sensor|f
0057 third-row center belt buckle sensor|f
0058 third-row right belt buckle sensor|f
0060 driver's belt tension sensor|f
0061 front passenger's belt tension sensor|f
0070 driver's belt tensioner A|A
0071 front center belt tensioner|A
0072 front passenger's belt tensioner A|A
0073 second-row left belt tensioner|A
0074 second-row center belt tensioner|A
0075 second-row right belt tensioner|A
0076 third-row left belt tensioner|A
0077 third-row center belt tensioner|A
0078 third-row right belt tensioner|A
0079 driver's belt tensioner B|A
007A front passenger's belt tensioner B|A
007B second-row left belt tensioner B|A
007C second-row right belt tensioner B|A
007D second-row center belt tensioner B|A
007E driver's belt tensioner C|A
007F front passenger's belt tensioner C|A
0080 driver's belt force limiter|A
0081 front center belt force limiter|A
0082 front passenger's belt force limiter|A
0083 second-row left belt force limiter|A
0084 second-row center belt force limiter|A
0085 second-row right belt force limiter|A
0086 third-row left belt force limiter|A
0087 third-row center belt force limiter|A
0088 third-row right belt force limiter|A
0090 left front crash sensor|f
0091x3 left side crash sensor #1|f
0094 center front crash sensor|f
0095 right front crash sensor|f
0096x3 right side crash sensor #1|f
0099 rollover sensor|f
009Ax3 left side crash sensor #4|f
009Dx3 right side crash sensor #4|f
00A0 occupant classification system|f
00A1 occupant position system|f
00B0x5 driver's seat occupancy sensor #A|f
00B5 driver's seat track sensor|f
00B6 driver's seat back sensor|f
00B7x5 driver's sitting position sensor #A|f
00C0x5 front passenger's seat occupancy sensor #A|f
00C5 front passenger's seat track sensor|f
00C6 front passenger's seat back sensor|f
00C7x5 front passenger's sitting position sensor #A|f
00D0 driver's belt warning lamp|f
00D1 front passenger's belt warning lamp|f
00D2x2 airbag warning lamp #1|f
00D4 warning sound of the airbag system|f
00D5 lamp "passenger airbag off"|f
00DF switch of the passenger airbag|f
00E0 third-row left belt tensioner B|A
00E1 third-row right belt tensioner B|A
00E2 third-row center belt tensioner B|A
00E3 second-row left belt tensioner C|A
00E4 second-row right belt tensioner C|A
00E5 second-row center belt tensioner C|A
00E6 third-row right belt tensioner C|A
00E7 third-row left belt tensioner C|A
00E8 third-row center belt tensioner C|A
00F0 driver's inflatable belt|A
00F1 front passenger's inflatable belt|A
00F2 second-row left inflatable belt|A
00F3 second-row center inflatable belt|A
00F4 second-row right inflatable belt|A
00F5 third-row left inflatable belt|A
00F6 third-row center inflatable belt|A
00F7 third-row right inflatable belt|A
0100x2 sensor cleaning air blower actuator #A|f
0102x2 Sensor cleaning air blower actuator #A has a fault in its control
0104x2 sensor cleaning air blower actuator #A control relay|f
0106x4 LIDAR washer actuator #A|f
010Ax8 camera washer actuator #A|f
0112x10 camera washer actuator #J|f
011Cx6 fluid reservoir level sensor #A|f
0122x2 pedestrian alert speaker #A|f
0124 night vision camera|f
0125 night vision control unit|f
0126 driver monitoring camera|f
0127x5 high-voltage outlet #A of DC/AC converter A|w
012Cx3 control unit #A for the high-voltage outlets of DC/AC converter A|f
012Fx6 washer #A of the automated driving sensors|c
)";

} // namespace overwatch::vehicles
