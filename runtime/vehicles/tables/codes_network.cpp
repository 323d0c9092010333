#include "runtime/vehicles/tables/codes.hpp"

namespace overwatch::vehicles {

// U00 to U09: data buses, and control units that do not understand each other.
const std::string_view network_codes = R"(
0001 high-speed CAN bus|fp
0003 positive wire of high-speed CAN bus|QLH
0006 negative wire of high-speed CAN bus|QLH
0009 Wires of high-speed CAN bus have a short between them
0010 medium-speed CAN bus|fp
0012 positive wire of medium-speed CAN bus|QLH
0015 negative wire of medium-speed CAN bus|QLH
0018 Wires of medium-speed CAN bus have a short between them
0019 low-speed CAN bus|f
0020 low-speed CAN bus|p
0021 positive wire of low-speed CAN bus|QLH
0024 negative wire of low-speed CAN bus|QLH
0027 Wires of low-speed CAN bus have a short between them
0028 data bus A|fp
0030 positive wire of data bus A|QLH
0033 negative wire of data bus A|QLH
0036 Wires of data bus A have a short between them
0037 data bus B|fp
0039 positive wire of data bus B|Q
0040 positive wire of data bus B|LH
0042 negative wire of data bus B|QLH
0045 Wires of data bus B have a short between them
0046 data bus C|fp
0048 positive wire of data bus C|QL
0050 positive wire of data bus C|H
0051 negative wire of data bus C|QLH
0054 Wires of data bus C have a short between them
0055 data bus D|fp
0057 positive wire of data bus D|QLH
0060 negative wire of data bus D|QLH
0063 Wires of data bus D have a short between them
0064 data bus E|fp
0066 positive wire of data bus E|QLH
0069 negative wire of data bus E|Q
0070 negative wire of data bus E|LH
0072 Wires of data bus E have a short between them
0073x13 data bus #A|E
0080 data bus F|fp
0082 positive wire of data bus F|QLH
0085 negative wire of data bus F|QLH
0088 Wires of data bus F have a short between them
0089 data bus G|fp
008B positive wire of data bus G|QLH
008E negative wire of data bus G|QLH
0091 Wires of data bus G have a short between them
0092 data bus H|fp
0094 positive wire of data bus H|QLH
0097 negative wire of data bus H|QLH
009A Wires of data bus H have a short between them
009Bx2 data bus #I|fp
0100 engine control unit A|?
0101 transmission control unit|?
0102 transfer case control unit|?
0103 gear shift control unit A|?
0104 cruise control unit|?
0105 injector control unit|?
0106 glow plug control unit 1|?
0107 control unit of throttle actuator A|?
0108 alternative fuel control unit|?
0109 fuel pump control unit A|?
010Ax2 EGR control unit #A|?
010Cx2 turbo/supercharger control unit #A|?
010E reductant control unit|?
010F air conditioning control unit|?
0110 drive motor control unit A|?
0111x2 battery energy control unit #A|?
0113 control unit that matters for emissions|?
0114 four-wheel drive clutch control unit|?
0115 engine control unit B|?
0116 coolant temperature control unit|?
0117 power take-off control unit|?
0118 fuel additive control unit|?
0119 fuel cell control unit|?
011A exhaust gas sensor unit A|?
011Bx2 rocker arm control unit #A|?
011D all-wheel drive control unit|?
011E control unit of throttle actuator B|?
011F V2X unit|?
0120 starter generator control unit|?
0121 ABS control unit A|?
0122 vehicle dynamics control unit|?
0123 yaw rate sensor unit|?
0124 lateral acceleration sensor unit|?
0125 acceleration sensor unit A|?
0126 steering angle sensor unit|?
0127 tire pressure monitor unit|?
0128 parking brake control unit|?
0129 brake control unit A|?
012Ax2 chassis control unit #A|?
012C active vibration control unit|?
012D generator A control unit|?
012E camshaft position control unit|?
012F generator B control unit|?
0130 steering effort control unit|?
0131 power steering control unit A|?
0132 suspension control unit A|?
0133 active roll control unit|?
0134 rear power steering control unit|?
0135 front differential control unit|?
0136 rear differential control unit|?
0137 trailer brake control unit|?
0138 all terrain control unit|?
0139 suspension control unit B|?
013C accelerator pedal unit|?
013Dx2 vacuum sensor #A|?
013F pedestrian alert control unit|?
0140 body control unit|?
0141x5 body control unit #A|?
0146x4 gateway #A|?
014A battery energy control unit C|?
014B wireless battery charger unit|?
014C battery energy control unit D|?
014D mirror control unit B|?
014E acceleration sensor unit B|?
0150 gateway E|?
0151 airbag control unit|?
0152 left airbag control unit|?
0153 right airbag control unit|?
0154 seat occupancy unit|?
0155 instrument panel|?
0156x2 information center #A|?
0158 head-up display|?
0159 parking assist control unit A|?
015A ABS control unit B|?
015B power steering control unit B|?
015Cx2 automated driving system control unit #A|?
015Ex2 automated driving system interface unit #A|?
0160 audible alert control unit|?
0161 compass unit|?
0162 navigation display unit|?
0163 navigation control unit|?
0164 climate control unit|?
0165 rear climate control unit|?
0166 auxiliary heater control unit|?
0167 immobilizer control unit|?
0168 security control unit|?
0169 sunroof control unit|?
016A GPS unit|?
016B air conditioning compressor control unit|?
016C fuel pump control unit B|?
016D exhaust gas sensor unit B|?
0170x14 crash sensor #A|?
017Ex2 seat belt pretensioner unit #A|?
0180 automatic lighting control unit|?
0181 headlamp leveling control unit A|?
0182 front lighting control unit|?
0183 rear lighting control unit A|?
0184 radio|?
0185 antenna control unit|?
0186 audio amplifier A|?
0187x3 digital disc player/changer unit #A|?
018A headlamp leveling control unit B|?
0190 digital disc player/changer unit D|?
0191 television|?
0192 personal computer|?
0193x2 digital audio control unit #A|?
0195 subscription entertainment receiver unit|?
0196 rear entertainment control unit A|?
0197 telephone control unit|?
0198 telematics control unit|?
0199 door control unit A|?
019A tachograph unit|?
019B battery charger control unit A|?
019C glow plug control unit 2|?
019D direct ozone reduction catalyst temperature sensor|?
019E gear selector control unit|?
019F main coolant pump control unit|?
01A0x16 interface control unit #A of the high-voltage battery|?
01B0 battery monitor unit|?
01B1 soot sensor B|?
01B2 planetary gear set control unit|?
01B3 brake blending actuator|?
01B4 brake control unit B|?
01B5 catalyst heater control unit|?
01B6 fuel heater control unit|?
01B7x3 switch input unit #A|?
01BA park lock/pawl control unit|?
01BB battery charger control unit B|?
01BC coolant pump B of the intercooler|?
01BD DC/DC converter control unit C|?
01BE drive motor A clutch actuator|?
01BF battery management control unit|?
0200x6 door control unit #B|?
0206 folding top control unit|?
0207 moveable roof control unit A|?
0208x2 seat control unit #A|?
020A moveable roof control unit B|?
020B door control unit H|?
020Cx2 wireless accessory charging unit #A|?
0210x2 seat control unit #C|?
0212 steering column control unit|?
0213 mirror control unit A|?
0214 remote key unit|?
0215x5 door switch #A|?
0220x2 door switch #F|?
0222x7 door window motor #A|?
0229 heated steering wheel unit|?
022Ex2 object detection maintenance control unit #A|?
0230 rear gate unit|?
0231 rain sensing unit|?
0232x2 side obstacle detection control unit #A|?
0234 convenience recall unit|?
0235 front distance sensor|?
0236 column lock unit|?
0237x2 digital audio control unit #C|?
0239 trunk entrapment control unit A|?
023Ax3 camera unit #A|?
023D left front distance sensor|?
023E right front distance sensor|?
0240 trunk entrapment control unit B|?
0241x2 headlamp control unit #A|?
0243 parking assist control unit B|?
0244 running board control unit A|?
0245 front entertainment control unit|?
0246x2 seat control unit #E|?
0248 remote accessory unit|?
0249 rear entertainment control unit B|?
024A interior lighting control unit A|?
024Bx2 seat control unit #G|?
024D seat control unit J|?
024Ex2 side obstacle detection control unit #C|?
0250 impact classification system unit|?
0251 running board control unit B|?
0252 rear lighting control unit B|?
0253 accessory protocol interface unit|?
0254 remote start unit|?
0255 front display interface unit|?
0256 front controls interface unit A|?
0257 front controls/display interface unit|?
0258 radio transceiver|?
0259x4 special purpose vehicle control unit #A|?
025D front controls interface unit B|?
025Ex2 electronic brake booster control unit #A|?
0260x2 seat control switch unit #A|?
0262 audio amplifier B|?
0263 speech recognition unit|?
0264 rear camera unit|?
0265x12 camera sensor #A|?
0271x2 seat control switch unit #C|?
0273x4 lighting driver control unit #A|?
0277x2 seat control unit #K|?
0279 haptic control unit|?
027Ax2 battery charger control unit #C|?
027C off-board charger control unit|?
0284x2 control unit #A of the grille shutter|?
0286 radiator anti tamper device|?
0287 transmission fluid pump unit A|?
0288x2 DC/AC converter control unit #A|?
028A transmission fluid pump unit B|?
028Bx2 control unit #C of the grille shutter|?
028Dx4 active aerodynamic feature control unit #A|?
0291 gear shift control unit B|?
0292 drive motor control unit B|?
0293 hybrid control unit|?
0294 powertrain control monitor unit|?
0295 AC/AC converter control unit|?
0296x2 AC/DC converter control unit #A|?
0298x2 DC/DC converter control unit #A|?
029A sensor unit of the high-voltage battery|?
029Bx2 drive motor control unit #C|?
029Dx2 NOx sensor #A|?
029F EVAP leak detection control unit|?
02A0 interface control unit D of the high-voltage battery|V
02A1 NOx sensor C|?
02A2 reductant quality unit|?
02A3 soot sensor|?
02A4 NH3 sensor|?
02A5 reductant heater control unit|?
02A6 safety integration control unit|?
02A7x2 engine sound control #1|?
02A9 coolant pump A of the intercooler|?
02AA engine disconnect clutch|?
02AB vehicle thermal management control unit|?
02ACx2 boost pressure control #A|?
02AE coolant pump of the high-voltage battery|?
02AF turbocharger turbine inlet valve position sensor|?
02B0 position sensor of boost pressure control B|?
02B1x2 comfort and convenience display #A|?
02B3 driver monitoring system unit|?
02B4x2 front radar unit #A|?
02B6x4 rear radar unit #A|?
02BA power electronics coolant pump B|?
02BB EVAP purge pump|?
02BC localization and mapping unit|?
02BD night vision control unit|?
02BE trailer backup assist control unit|?
02BF interior lighting control unit B|?
02C0 active radiator air flow control unit A|?
02C1 power electronics coolant pump C|?
0300 Control unit has software that does not fit itself
0301 engine control unit|U
0302 transmission control unit|U
0303 transfer case control unit|U
0304 gear shift control unit A|U
0305 cruise control unit|U
0306 injector control unit|U
0307 glow plug control unit 1|U
0308 throttle actuator control unit|U
0309 alternative fuel control unit|U
030A EVAP leak detection control unit|U
030B glow plug control unit 2|U
030C reductant quality unit|U
030Dx2 NOx sensor #A|U
030F reductant control unit|U
0310 fuel pump control unit|U
0311 drive motor control unit|U
0312x2 battery energy control unit #A|U
0314 four-wheel drive clutch control unit|U
0315 ABS control unit|U
0316 vehicle dynamics control unit|U
0317 parking brake control unit|U
0318 brake control unit A|U
0319 steering effort control unit|U
031A gear selector control unit|U
031B DC/DC converter control unit A|U
031C brake control unit B|U
031Dx2 parking assist control unit #A|U
031F accessory protocol interface unit|U
0320 power steering control unit|U
0321 suspension control unit A|U
0322 body control unit|U
0323 instrument panel|U
0324 climate control unit|U
0325 auxiliary heater control unit|U
0326 immobilizer control unit|U
0327 security control unit|U
0328 steering angle sensor unit|U
0329 steering column control unit|U
032A air conditioning compressor control unit|U
0330 tire pressure monitor unit|U
0331 body control unit A|U
0332 acceleration sensor unit A|U
0333 gear shift control unit B|U
0334 radio|U
0335 sensor unit of the high-voltage battery|U
0336 airbag control unit|U
0337 battery charger control unit A|U
0338 remote key unit|U
0339 body control unit B|U
033Ax16 interface control unit #A of the high-voltage battery|U
034A engine disconnect clutch|U
034B brake booster control|U
034C battery energy control unit C|U
034D vehicle thermal management control unit|U
034Ex4 control unit #A of the grille shutter|U
0352 NOx sensor C|U
0353 ion sense unit|U
0354 wireless battery charger control unit|U
0400 Control unit gets implausible data from another one
0401 engine control unit A|V
0402 transmission control unit|V
0403 transfer case control unit|V
0404 gear shift control unit A|V
0405 cruise control unit|V
0406 injector control unit|V
0407 glow plug control unit 1|V
0408 control unit of throttle actuator A|V
0409 alternative fuel control unit|V
040A air conditioning control unit|V
040Bx2 EGR control unit #A|V
040Dx2 turbo/supercharger control unit #A|V
040F reductant control unit|V
0410 fuel pump control unit A|V
0411 drive motor control unit A|V
0412x2 battery energy control unit #A|V
0414 four-wheel drive clutch control unit|V
0415 ABS control unit|V
0416 vehicle dynamics control unit|V
0417 parking brake control unit|V
0418 brake control unit A|V
0419 steering effort control unit|V
041A battery isolation or voltage stabilization control unit|V
041B exhaust gas sensor unit A|V
041Cx2 rocker arm control unit #A|V
041E all-wheel drive control unit|V
041F control unit of throttle actuator B|V
0420 power steering control unit A|V
0421 suspension control unit A|V
0422 body control unit|V
0423 instrument panel|V
0424 climate control unit|V
0425 auxiliary heater control unit|V
0426 immobilizer control unit|V
0427 security control unit|V
0428 steering angle sensor unit|V
0429 steering column control unit|V
042A V2X unit|V
042Bx2 chassis control unit #A|V
042D active vibration control unit|V
042E generator A control unit|V
042F camshaft position control unit|V
0430 tire pressure monitor unit|V
0431 body control unit A|V
0432 acceleration sensor unit A|V
0433 front distance sensor|V
0434 active roll control unit|V
0435 rear power steering control unit|V
0436 front differential control unit|V
0437 rear differential control unit|V
0438 trailer brake control unit|V
0439 all terrain control unit|V
043A suspension control unit B|V
043B left front distance sensor|V
043C right front distance sensor|V
043D accelerator pedal unit|V
043Ex2 vacuum sensor #A|V
0440 pedestrian alert control unit|V
0441 control unit that matters for emissions|V
0442 engine control unit B|V
0443x4 body control unit #B|V
0447x4 gateway #A|V
044B battery energy control unit C|V
044C wireless battery charger unit|V
044D generator B control unit|V
044F mirror control unit B|V
0451 gateway E|V
0452 airbag control unit|V
0453 left airbag control unit|V
0454 right airbag control unit|V
0455 seat occupancy unit|V
0456 coolant temperature control unit|V
0457x2 information center #A|V
0459 head-up display|V
045A parking assist control unit A|V
045B ABS control unit B|V
045C power steering control unit B|V
045Dx2 automated driving system control unit #A|V
045Fx2 automated driving system interface unit #A|V
0461 audible alert control unit|V
0462 compass unit|V
0463 navigation display unit|V
0464 navigation control unit|V
0465 power take-off control unit|V
0466 rear climate control unit|V
0467 fuel additive control unit|V
0468 fuel cell control unit|V
0469 starter generator control unit|V
046A sunroof control unit|V
046B GPS unit|V
046C air conditioning compressor control unit|V
046D fuel pump control unit B|V
046E exhaust gas sensor unit B|V
0471x14 crash sensor #A|V
047Fx2 seat belt pretensioner unit #A|V
0481 automatic lighting control unit|V
0482 headlamp leveling control unit A|V
0483 front lighting control unit|V
0484 rear lighting control unit A|V
0485 radio|V
0486 antenna control unit|V
0487 audio amplifier A|V
0488x3 digital disc player/changer unit #A|V
048B headlamp leveling control unit B|V
0491 digital disc player/changer unit D|V
0492 television|V
0493 personal computer|V
0494x2 digital audio control unit #A|V
0496 subscription entertainment receiver unit|V
0497 rear entertainment control unit A|V
0498 telephone control unit|V
0499 telematics control unit|V
049A door control unit A|V
049B tachograph unit|V
049C battery charger control unit A|V
049D glow plug control unit 2|V
049E direct ozone reduction catalyst temperature sensor|V
049F gear selector control unit|V
04A0 main coolant pump control unit|V
04A1x3 interface control unit #A of the high-voltage battery|V
04A4 soot sensor A|V
04A5x12 interface control unit #E of the high-voltage battery|V
04B1 battery monitor unit|V
04B2 soot sensor B|V
04B3 planetary gear set control unit|V
04B4 brake blending actuator|V
04B5 brake control unit B|V
04B6 catalyst heater control unit|V
04BAx3 switch input unit #A|V
04BD park lock/pawl control unit|V
04BE battery charger control unit B|V
04BF drive motor A clutch actuator|V
04C0 battery management control unit|V
0501x6 door control unit #B|V
0507 folding top control unit|V
0508 moveable roof control unit A|V
0509x2 seat control unit #A|V
050B moveable roof control unit B|V
050C door control unit H|V
050Dx2 wireless accessory charging unit #A|V
0511x2 seat control unit #C|V
0513 yaw rate sensor unit|V
0514 mirror control unit A|V
0515 remote key unit|V
0516x5 door switch #A|V
0521x2 door switch #F|V
0523x7 door window motor #A|V
052A heated steering wheel unit|V
052Fx2 object detection maintenance control unit #A|V
0531 rear gate unit|V
0532 rain sensing unit|V
0533x2 side obstacle detection control unit #A|V
0535 convenience recall unit|V
0536 lateral acceleration sensor unit|V
0537 column lock unit|V
0538x2 digital audio control unit #C|V
053A trunk entrapment control unit A|V
053Bx3 camera unit #A|V
0541 trunk entrapment control unit B|V
0542x2 headlamp control unit #A|V
0544 parking assist control unit B|V
0545 running board control unit A|V
0546 front entertainment control unit|V
0547x2 seat control unit #E|V
0549 remote accessory unit|V
054A rear entertainment control unit B|V
054B interior lighting control unit A|V
054Cx2 seat control unit #G|V
054E seat control unit J|V
054Fx2 side obstacle detection control unit #C|V
0551 impact classification system unit|V
0552 running board control unit B|V
0553 rear lighting control unit B|V
0554 accessory protocol interface unit|V
0555 remote start unit|V
0556 front display interface unit|V
0557 front controls interface unit A|V
0558 front controls/display interface unit|V
0559 radio transceiver|V
055Ax4 special purpose vehicle control unit #A|V
055E front controls interface unit B|V
055Fx2 electronic brake booster control unit #A|V
0561x2 seat control switch unit #A|V
0563 audio amplifier B|V
0564 speech recognition unit|V
0565 rear camera unit|V
0566x12 camera sensor #A|V
0572x2 vehicle motion control unit #A|V
0574x4 lighting driver control unit #A|V
0578x2 seat unit #K|V
057Bx2 battery charger control unit #C|V
057D off-board charger control unit|V
0580 haptic control unit|V
0585x2 control unit #A of the grille shutter|V
0587 radiator anti tamper device|V
0588 transmission fluid pump unit A|V
0589x2 DC/AC converter control unit #A|V
058B transmission fluid pump unit B|V
058Cx2 control unit #C of the grille shutter|V
0592 gear shift control unit B|V
0593 drive motor control unit B|V
0594 hybrid control unit|V
0595 powertrain control monitor unit|V
0596 AC/AC converter control unit|V
0597x2 AC/DC converter control unit #A|V
0599x2 DC/DC converter control unit #A|V
059B sensor unit of the high-voltage battery|V
059Cx2 drive motor control unit #C|V
059Ex2 NOx sensor #A|V
05A0 EVAP leak detection control unit|V
05A1x2 NOx sensor #A gets implausible data from the engine control unit
05A3 reductant quality unit|V
05A4 Soot sensor gets implausible data from the engine control unit
05A5 NH3 sensor|V
05A6 reductant heater control unit|V
05A7 safety integration control unit|V
05A8 NOx sensor C|V
05A9 NOx sensor C gets implausible data from the engine control unit
05AA coolant pump of the intercooler|V
05AB engine disconnect clutch|V
05AC vehicle thermal management control unit|V
05B2x2 comfort and convenience display #A|V
05B4 driver monitoring system unit|V
05B5x2 front radar unit #A|V
05B7x4 rear radar unit #A|V
05BD localization and mapping unit|V
05BE night vision control unit|V
05BF trailer backup assist control unit|V
05C0 interior lighting control unit B|V
05C1 active radiator air flow control unit A|V
0600 engine oil pressure sensor A|?
0601x2 particulate filter pressure sensor #A|?
0603x2 fuel pressure sensor #A|?
0605 refrigerant sensor A|?
0606x3 throttle or pedal position sensor #A|?
0609 intake manifold or ambient pressure sensor|?
060A intake manifold pressure sensor B|?
060Bx3 boost pressure sensor #A|?
060E crankcase pressure sensor|?
060Fx2 air flow sensor (MAF) #A|?
0611x2 intake air temperature sensor 1 of bank #1|?
0613x2 intake air temperature sensor 2 of bank #1|?
0615x4 engine coolant bypass valve #A|?
0619x3 reductant level sensor #A|?
061Cx2 reductant temperature sensor #A|?
061E battery isolation or voltage stabilization control unit|?
061Fx2 exhaust gas temperature sensor #1 of bank 1|?
0621x2 exhaust gas temperature sensor #1 of bank 2|?
0623x2 coolant pump #A|?
0625 fuel rail pressure sensor of bank 1|?
0626 refrigerant pressure sensor A|?
0627 refrigerant temperature sensor A|?
0628 refrigerant pressure sensor B|?
0629 refrigerant temperature sensor B|?
062Ax4 actuator #A of the refrigerant valves|?
062E actuator of the refrigerant expansion valve|?
062F coolant pump C|?
0630x2 coolant temperature sensor #4|?
0632x2 cooling fan #1|?
0634x2 coolant temperature sensor #A of the high-voltage battery|?
0636x2 coolant valve #A of the high-voltage battery|?
0638x3 power electronics coolant temperature sensor #A|?
063Bx2 coolant bypass valve actuator #A|?
063D power electronics coolant pump A|?
063E bypass valve A of the exhaust heat exchanger|?
063F coolant flow valve position sensor|?
0640 EVAP vapor temperature sensor|?
0641x2 EVAP pressure sensor #A|?
0643 temperature sensor of turbo/supercharger A|?
0644 wastegate position sensor A|?
0645 active air dam unit|?
0646x3 motor electronics coolant pump #A|?
0649 coolant pump D|?
064Ax3 current sensor #A of the high-voltage battery|?
064D trailer brake control switch|?
064E EGR cooler bypass position sensor of bank 1|?
064F position sensor of the intake manifold flap of bank 1|?
0650 position sensor of exhaust pressure control valve A|?
0651x3 EGR sensor #A|?
0654x2 position sensor of diesel intake flap #A|?
0656 position sensor of boost pressure control A|?
0657 position sensor of boost bypass valve A|?
0658 windshield temperature sensor|?
0659 left front temperature actuator|?
065A right front temperature actuator|?
065B left front mode actuator|?
065C right front mode actuator|?
065D air intake actuator|?
065E ram air actuator|?
065Fx2 left rear temperature actuator #A|?
0661x2 right rear temperature actuator #A|?
0663 rear mode actuator|?
0664 rear climate air cutoff actuator|?
0665 fuel rail pressure sensor of bank 2|?
0666 reductant pressure sensor|?
0667 engine oil temperature sensor A|?
0668 engine oil level sensor|?
0669x2 EGR sensor #D|?
066B position sensor of boost bypass valve B|?
066C bypass valve B of the exhaust heat exchanger|?
066Dx2 intercooler temperature sensor of bank #1|?
066F low pressure fuel system sensor|?
0670x2 fuel temperature sensor #A|?
0672 main coolant pump|?
0673 ion sense unit|?
0674 wastegate position sensor B|?
0675 turbo/supercharger speed sensor A|?
0676x3 fuel level sensor #A|?
0679x2 transmission fluid pressure switch #A|?
067B engine disconnect clutch pressure sensor|?
067Cx2 cooling fan #3|?
067E position sensor of exhaust pressure control valve B|?
067Fx2 ambient pressure sensor #A|?
0681x3 throttle or pedal position sensor #D|?
0684x2 catalyst temperature at sensor #1 of bank 1|?
0686x2 catalyst temperature at sensor #1 of bank 2|?
0688 throttle position sensor G|?
0689 temperature sensor of turbo/supercharger B|?
068A ambient pressure sensor C|?
068Bx2 turbo/supercharger inlet pressure sensor #A|?
068Dx4 EGR temperature sensor #A|?
0691x2 exhaust pressure sensor #A|?
0693 humidity sensor|?
0694x2 coolant pump #A of the high-voltage battery|?
0696x2 particulate filter pressure sensor #C|?
0698x2 coolant pump #E|?
069Ax2 exhaust gas temperature sensor #3 of bank 1|?
069Cx2 exhaust gas temperature sensor #3 of bank 2|?
069E coolant heater A|?
069F exhaust pressure sensor C|?
0901 ion sense unit|V
)";

// U30 and U35: power of control units, ignition, fuel cells.
const std::string_view power_codes = R"(
3000 control unit|f
3001 Control unit was not shut down properly
3002 Vehicle identification number does not fit the control unit
3003 Battery voltage at a control unit is wrong
3004 accessory power relay|f
3005 retained accessory power|~
3006x2 power input #A of the control unit|w
3008x2 ground #A of the control unit|f
300A ignition switch|f
300B ignition signal "accessory/on/start"|f
300C ignition signal "off/on/start"|f
300D ignition signal "on/start"|f
300E ignition signal "on"|f
300F ignition signal "accessory"|f
3010 ignition signal "start"|f
3011 ignition signal "off"|f
3012 Control unit did not wake up correctly
3013x2 power input #C of the control unit|w
3015x2 ground #C of the control unit|f
3017 clock of the control unit|p
3018 power inputs A and B of the control unit|=
3019 power inputs B and C of the control unit|=
301A Wake-up line A of the control unit has an electrical fault or a broken wire
301B Wake-up line A of the control unit has too low a voltage
301C Wake-up line A of the control unit has too high a voltage
301D Wake-up line A of the control unit has implausible values
301E Wake-up line B of the control unit has an electrical fault or a broken wire
301F Wake-up line B of the control unit has too low a voltage
3020 Wake-up line B of the control unit has too high a voltage
3021 Wake-up line B of the control unit has implausible values
3022 ignition signal "accessory/off"|f
3023x2 Power input #A of the control unit and the ignition signal disagree
3025 shut-off line of control unit A|wLHFYZ
302B ignition output "accessory/on/start"|f
302C ignition output "off/on/start"|f
302D ignition output "on/start"|f
302E ignition output "on"|f
302F ignition output "accessory"|f
3030 ignition output "start"|f
3031 ignition output "off"|f
3032 ignition output "accessory/off"|f
3033 Security certificate of the control unit is missing or invalid
3034 Key or certificate for secure messages is missing or invalid
3035 Secure messages carry invalid data
3036 Signature of secure messages is implausible
3500x3 power input #A of the control unit|rlhi
350C cooling fan of the control unit|wLHR
3510 control unit|K
3511x7 safety interlock #B of the high-voltage system|eRLH
352Dx7 safety interlock #J of the high-voltage system|fpLH
3549 hydrogen tank high pressure sensor 1|e
354Ax2 hydrogen tank A temperature sensor #1|e
354Cx2 hydrogen tank B temperature sensor #1|e
354Ex2 hydrogen tank C temperature sensor #1|e
3550 hydrogen tank A valve|c
3551 enable line of hydrogen tank A valve|e
3552 hydrogen tank A valve|p
3553 hydrogen tank B valve|c
3554 enable line of hydrogen tank B valve|e
3555 hydrogen tank B valve|p
3556 hydrogen tank C valve|c
3557 enable line of hydrogen tank C valve|e
3558 hydrogen tank C valve|f
3559 air inlet pressure sensor|e
355Ax2 intercooler outlet pressure sensor #1|e
355C intercooler outlet temperature sensor|e
355Dx2 expander inlet pressure sensor #1|e
355F cathode backpressure valve|c
3560 cathode backpressure valve position sensor|e
3561 cathode bypass valve|cf
3563 cathode bypass valve position sensor|e
3564x2 hydrogen supply line A pressure sensor #1|e
3566x2 anode inlet pressure sensor #1|e
3568 anode multifunction valve|cf
356A anode drain valve|cf
356C anode header drain valve|cf
356E anode drain valve heater relay|c
356F anode header drain valve heater relay|c
3570 stack inlet coolant temperature sensor|e
3571x2 stack outlet coolant temperature sensor #1|e
3573 coolant mixing valve|cf
3575 coolant mixing valve position sensor|e
3576 stack differential pressure sensor|e
)";

} // namespace overwatch::vehicles
