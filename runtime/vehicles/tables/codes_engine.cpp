#include "runtime/vehicles/tables/codes.hpp"

namespace overwatch::vehicles {

// P00 to P06: engine, exhaust, sensors and control units.
const std::string_view engine_codes = R"(
0001 fuel volume regulator A|oquv
0005 fuel shutoff valve A|ouv
0008x2 Camshafts of bank #1 do not run in step with the crankshaft
000A Adjuster of camshaft A (intake) of bank 1 reacts too slowly
000B Adjuster of camshaft B (exhaust) of bank 1 reacts too slowly
000C Adjuster of camshaft A (intake) of bank 2 reacts too slowly
000D Adjuster of camshaft B (exhaust) of bank 2 reacts too slowly
000E fuel volume regulator|B
000F Fuel pressure relief valve has opened
0010 adjuster A of camshaft A (intake) of bank 1|o
0011 Camshaft A (intake) of bank 1 runs too early or is not adjusted
0012 Camshaft A (intake) of bank 1 runs too late
0013 adjuster A of camshaft B (exhaust) of bank 1|o
0014 Camshaft B (exhaust) of bank 1 runs too early or is not adjusted
0015 Camshaft B (exhaust) of bank 1 runs too late
0016 Camshaft A (intake) of bank 1 is out of step with the crankshaft
0017 Camshaft B (exhaust) of bank 1 is out of step with the crankshaft
0018 Camshaft A (intake) of bank 2 is out of step with the crankshaft
0019 Camshaft B (exhaust) of bank 2 is out of step with the crankshaft
001Ax2 lift changer A of camshaft A (intake) of bank #1|ouv
0020 adjuster A of camshaft A (intake) of bank 2|o
0021 Camshaft A (intake) of bank 2 runs too early or is not adjusted
0022 Camshaft A (intake) of bank 2 runs too late
0023 adjuster A of camshaft B (exhaust) of bank 2|o
0024 Camshaft B (exhaust) of bank 2 runs too early or is not adjusted
0025 Camshaft B (exhaust) of bank 2 runs too late
0026 intake valve control solenoid of bank 1|R
0027 exhaust valve control solenoid of bank 1|R
0028 intake valve control solenoid of bank 2|R
0029 exhaust valve control solenoid of bank 2|R
002Ax2 lift changer A of camshaft B (exhaust) of bank #1|ouv
0030 heater of oxygen sensor 1 of bank 1|cuv
0033 boost bypass valve A|cuv
0036 heater of oxygen sensor 2 of bank 1|cuv
0039 boost bypass valve A|q
003Ax2 position of boost pressure control #A|B
003Cx2 lift changer A of camshaft A (intake) of bank #1|91
0040x2 Plugs of oxygen sensors #1 of banks 1 and 2 are swapped
0042 heater of oxygen sensor 3 of bank 1|cuv
0045 boost pressure control A|wRLH
0049 turbine of turbo/supercharger A|b
004A boost pressure control B|wRLH
004Ex2 boost pressure control #A|I
0050 heater of oxygen sensor 1 of bank 2|cuv
0053x3 Heater of oxygen sensor #1 of bank 1 has the wrong resistance
0056 heater of oxygen sensor 2 of bank 2|cuv
0059 Heater of oxygen sensor 1 of bank 2 has the wrong resistance
005Ax2 lift changer A of camshaft B (exhaust) of bank #1|91
005E boost pressure control B|yz
0060x2 Heater of oxygen sensor #2 of bank 2 has the wrong resistance
0062 heater of oxygen sensor 3 of bank 2|cuv
0065 air assisted injector|Puv
0068 Air intake does not match the throttle position
0069 intake manifold pressure and ambient pressure|=
006A intake manifold pressure and air flow of bank 1|=
006B intake manifold pressure and exhaust pressure|=
006C intake manifold pressure and turbo/supercharger inlet pressure|=
006D ambient pressure and turbo/supercharger inlet pressure of bank 1|=
006E boost pressure control A|yz
0070 outside air temperature sensor A|erlhi
0075 intake valve control solenoid of bank 1|eLH
0078 exhaust valve control solenoid of bank 1|eL
007A intercooler temperature sensor of bank 1|erlhi
007F Intercooler temperature sensors of banks 1 and 2 disagree
0080 exhaust valve control solenoid of bank 1|H
0081 intake valve control solenoid of bank 2|eLH
0084 exhaust valve control solenoid of bank 2|eLH
0087 Fuel pressure of bank 1 is too low
0088 Fuel pressure of bank 1 is too high
0089 fuel pressure regulator A|p
008A Pressure of the low-pressure fuel system is too low
008B Pressure of the low-pressure fuel system is too high
008C fuel cooler pump|ouv
008F coolant temperature and fuel temperature|=
0090 fuel pressure regulator A|ouv
0093 Fuel system has a large leak
0094 Fuel system has a small leak
0095 intake air temperature sensor 2 of bank 1|erlhi
009A intake air temperature and outside air temperature|=
009B fuel pressure relief valve|ouv91
00A0 intercooler temperature sensor of bank 2|erlhi
00A5 intake air temperature sensor 2 of bank 2|erlhi
00AA intake air temperature sensor 1 of bank 2|erlhi
00AFx2 control unit of boost pressure control #A|p
00B1 radiator coolant temperature sensor|erlhi
00B6 Coolant temperatures of radiator and engine disagree
00B7 Too little coolant flows through the engine
00B8 intake manifold pressure and air flow of bank 2|=
00B9 Pressure of the low-pressure fuel system is too low in the cold
00BA Engine power is limited because the fuel pressure is too low
00BB Engine power is limited because an injector gives too little fuel
00BC Air flow sensor (MAF) A measures too little air
00BD Air flow sensor (MAF) A measures too much air
00BE Air flow sensor (MAF) B measures too little air
00BF Air flow sensor (MAF) B measures too much air
00C0 boost bypass valve B|cuvqM
00C5 turbine of turbo/supercharger B|b
00C6 Fuel rail pressure of bank 1 is too low while the engine is cranked
00C7 Several pressure sensors of the intake air of bank 1 disagree
00C8 fuel pressure regulator A|tyz
00CB fuel volume regulator|tyz
00CE Several temperature sensors of the intake air of bank 1 disagree
00CFx2 ambient pressure and boost pressure sensor #A|=
00D1x2 heater of oxygen sensor #1 of bank 1|q
00D3x2 heater of oxygen sensor #1 of bank 2|q
00D5x2 Oxygen sensors 1 and 2 of bank #1 disagree
00D7x2 boost bypass valve #A|^
00D9 outside air temperature sensor B|erlhi
00DE coolant temperature sensor A of the intercooler|erlhi
00E3 bypass valve A of the exhaust heat exchanger|OC
00E5 intake air temperature and fuel temperature|=
00E6 Several pressure sensors of the intake air of bank 2 disagree
00E7 Several temperature sensors of the intake air of bank 2 disagree
00E8x2 intake air temperature sensor 3 of bank #1|erlhi
00F2 humidity sensor|wrlhi
00F7 ambient pressure and turbo/supercharger inlet pressure of bank 2|=
00F8 turbocharger outlet pressure sensor A|emlhi
00FD charge level of battery B|~
00FE Vapor line of the fuel tank (EVAP) is blocked
00FF body control unit|G
0100 air flow sensor (MAF) A|erlhi
0105 intake manifold or ambient pressure sensor|erlhi
010A air flow sensor (MAF) B|erlhi
010F air flow sensors (MAF) A and B|=
0110 intake air temperature sensor 1 of bank 1|erlhi
0115 coolant temperature sensor 1|erlhi
011A coolant temperature sensors 1 and 2|=
011B coolant temperature and intake air temperature|=
011Cx2 intercooler temperature and intake air temperature of bank #1|=
011Ex2 coolant temperature #1 and outside air temperature|=
0120 throttle or pedal position sensor A|erlhi
0125 Coolant takes too long to reach the temperature for fuel control
0126 Coolant does not get warm enough for steady running
0127 Intake air is too hot
0128 Coolant stays below the temperature that its thermostat should keep
0129 Ambient pressure is too low
012A turbo/supercharger inlet pressure sensor A|erlhi
012F coolant temperature and engine oil temperature|=
0130 Oxygen sensor 1 of bank 1 has an electrical fault
0131 oxygen sensor 1 of bank 1|lh
0133 Oxygen sensor 1 of bank 1 reacts too slowly
0134 Oxygen sensor 1 of bank 1 shows no activity
0135 heater of oxygen sensor 1 of bank 1|e
0136 Oxygen sensor 2 of bank 1 has an electrical fault
0137 oxygen sensor 2 of bank 1|lh
0139 Oxygen sensor 2 of bank 1 reacts too slowly
013A Oxygen sensor 2 of bank 1 reacts slowly from rich to lean
013B Oxygen sensor 2 of bank 1 reacts slowly from lean to rich
013C Oxygen sensor 2 of bank 2 reacts slowly from rich to lean
013D Oxygen sensor 2 of bank 2 reacts slowly from lean to rich
013E Oxygen sensor 2 of bank 1 reacts late from rich to lean
013F Oxygen sensor 2 of bank 1 reacts late from lean to rich
0140 Oxygen sensor 2 of bank 1 shows no activity
0141 heater of oxygen sensor 2 of bank 1|e
0142 Oxygen sensor 3 of bank 1 has an electrical fault
0143 oxygen sensor 3 of bank 1|lh
0145 Oxygen sensor 3 of bank 1 reacts too slowly
0146 Oxygen sensor 3 of bank 1 shows no activity
0147 heater of oxygen sensor 3 of bank 1|e
0148 Fuel supply does not deliver the expected amount
0149 Fuel is injected at the wrong time
014A Oxygen sensor 2 of bank 2 reacts late from rich to lean
014B Oxygen sensor 2 of bank 2 reacts late from lean to rich
014C Oxygen sensor 1 of bank 1 reacts slowly from rich to lean
014D Oxygen sensor 1 of bank 1 reacts slowly from lean to rich
014E Oxygen sensor 1 of bank 2 reacts slowly from rich to lean
014F Oxygen sensor 1 of bank 2 reacts slowly from lean to rich
0150 Oxygen sensor 1 of bank 2 has an electrical fault
0151 oxygen sensor 1 of bank 2|lh
0153 Oxygen sensor 1 of bank 2 reacts too slowly
0154 Oxygen sensor 1 of bank 2 shows no activity
0155 heater of oxygen sensor 1 of bank 2|e
0156 Oxygen sensor 2 of bank 2 has an electrical fault
0157 oxygen sensor 2 of bank 2|lh
0159 Oxygen sensor 2 of bank 2 reacts too slowly
015A Oxygen sensor 1 of bank 1 reacts late from rich to lean
015B Oxygen sensor 1 of bank 1 reacts late from lean to rich
015C Oxygen sensor 1 of bank 2 reacts late from rich to lean
015D Oxygen sensor 1 of bank 2 reacts late from lean to rich
015E Closed-loop control of the injection timing starts too late
015F Closed-loop control of the cylinder balance starts too late
0160 Oxygen sensor 2 of bank 2 shows no activity
0161 heater of oxygen sensor 2 of bank 2|e
0162 Oxygen sensor 3 of bank 2 has an electrical fault
0163 oxygen sensor 3 of bank 2|lh
0165 Oxygen sensor 3 of bank 2 reacts too slowly
0166 Oxygen sensor 3 of bank 2 shows no activity
0167 heater of oxygen sensor 3 of bank 2|e
0168 fuel|^
0169 Fuel has the wrong composition
016A Closed-loop control of the fuel mixture starts too late
016B Control of the fuel mixture is at its limit and the mixture stays too rich
016C Control of the fuel mixture is at its limit and the mixture stays too lean
016D Closed-loop control of the fuel pressure starts too late
016E Control of the fuel pressure is at its limit and the pressure stays too high
016F Control of the fuel pressure is at its limit and the pressure stays too low
0170 Fuel mixture correction of bank 1 has a fault
0171 Fuel mixture of bank 1 is too lean
0172 Fuel mixture of bank 1 is too rich
0173 Fuel mixture correction of bank 2 has a fault
0174 Fuel mixture of bank 2 is too lean
0175 Fuel mixture of bank 2 is too rich
0176 fuel composition sensor|erlh
017A cylinder head temperature sensor A|emlhi
017F Air filter of the EVAP leak detection pump is blocked
0180x2 fuel temperature sensor #A|erlhi
018A fuel pressure sensor B|erlhi
018F Fuel pressure relief valve opens too often
0190 fuel rail pressure sensor of bank 1|erlhi
0195 engine oil temperature sensor A|emlhi
019A Oxygen sensor 3 of bank 1 reacts late from rich to lean
019B Oxygen sensor 3 of bank 1 reacts late from lean to rich
019C Oxygen sensor 3 of bank 2 reacts late from rich to lean
019D Oxygen sensor 3 of bank 2 reacts late from lean to rich
019E alternative fuel tank A pressure sensor|emlhi
01A3 alternative fuel rail pressure sensor|emlhi
01A8 Pressure of the alternative fuel is too low
01A9 Pressure of the alternative fuel is too high
01AA alternative fuel tank temperature sensor|emlhi
01AF alternative fuel tank A level sensor|emlhi
01B4 alternative fuel rail temperature sensor|emlhi
01B9 engine oil temperature sensor B|emlhi
01BE fuel rail pressure sensor of bank 2|erlhi
01C3 fuel pressure sensor A|erlhi
01C8 Fuel pressure of bank 2 is too low
01C9 Fuel pressure of bank 2 is too high
01CA Fuel rail pressure of bank 2 is too low while the engine is cranked
01CB Injection of cylinder 1 is too late
01CC Injection of cylinder 1 is too early
01CD Injection of cylinder 2 is too late
01CE Injection of cylinder 2 is too early
01CF Injection of cylinder 3 is too late
01D0 Injection of cylinder 3 is too early
01D1 Injection of cylinder 4 is too late
01D2 Injection of cylinder 4 is too early
01D3 Injection of cylinder 5 is too late
01D4 Injection of cylinder 5 is too early
01D5 Injection of cylinder 6 is too late
01D6 Injection of cylinder 6 is too early
01D7 Injection of cylinder 7 is too late
01D8 Injection of cylinder 7 is too early
01D9 Injection of cylinder 8 is too late
01DA Injection of cylinder 8 is too early
01DB Injection of cylinder 9 is too late
01DC Injection of cylinder 9 is too early
01DD Injection of cylinder 10 is too late
01DE Injection of cylinder 10 is too early
01DF Injection of cylinder 11 is too late
01E0 Injection of cylinder 11 is too early
01E1 Injection of cylinder 12 is too late
01E2 Injection of cylinder 12 is too early
01E3 coolant temperature sensor 3|erlhi
01E8x2 engine coolant heater #A|ouvq
01F0 Coolant has cooled down again while the engine runs
01F1 Oxygen sensor 4 of bank 1 has an electrical fault
01F2 oxygen sensor 4 of bank 1|lh
01F4 Oxygen sensor 4 of bank 1 reacts too slowly
01F5 Oxygen sensor 4 of bank 1 shows no activity
01F6 Oxygen sensor 4 of bank 1 always reports too lean a mixture
01F7 Oxygen sensor 4 of bank 1 always reports too rich a mixture
01F8x2 engine coolant heater #A|D
01FA turbocharger outlet pressure sensor B|emlhi
01FF turbocharger outlet pressure sensors A and B|=
0200 Circuit of an injector has a fault or an open
0201x9 injector A of cylinder #1|e
020Ax6 Injection of cylinder #1 has the wrong timing
0210x3 injector A of cylinder #10|e
0213x2 cold start injector #1|f
0215 engine shutoff solenoid|f
0216 Control of the injection timing has an electrical fault
0217 Engine is too hot
0218 transmission fluid temperature sensor A|^
0219 Engine ran faster than allowed
021Ax6 Injection of cylinder #7 has the wrong timing
0220x2 throttle or pedal position sensor #B|erlhi
022Ax2 intercooler bypass #A|wLH
0230 primary circuit of the fuel pump|e
0231 secondary circuit of the fuel pump|LHI
0234 Boost pressure of turbo/supercharger A is too high
0235 boost pressure sensor A|erlh
0239 boost pressure sensor B|e
023A coolant pump A of the intercooler|ouv
023Dx2 intake manifold pressure and boost pressure sensor #A|=
023F secondary circuit of the fuel pump|w
0240 boost pressure sensor B|rlh
0243 wastegate actuator A|fpLH
0247 wastegate actuator B|fpL
024A intercooler bypass A|pS
024C position sensor A of the intercooler bypass|erlh
0250 wastegate actuator B|H
0251 Fuel metering A of the injection pump has an electrical fault
0252 Fuel metering A of the injection pump does not work correctly
0253 Fuel metering A of the injection pump has too low a voltage
0254 Fuel metering A of the injection pump has too high a voltage
0255 Fuel metering A of the injection pump has a loose contact
0256 Fuel metering B of the injection pump has an electrical fault
0257 Fuel metering B of the injection pump does not work correctly
0258 Fuel metering B of the injection pump has too low a voltage
0259 Fuel metering B of the injection pump has too high a voltage
025A fuel pump unit A|oquv
025Ex2 boost pressure sensor #A|i
0260 Fuel metering B of the injection pump has a loose contact
0261 injector A of cylinder 1|LH
0263 Cylinder 1 gives less or more power than the rest
0264 injector A of cylinder 2|LH
0266 Cylinder 2 gives less or more power than the rest
0267 injector A of cylinder 3|LH
0269 Cylinder 3 gives less or more power than the rest
026A Intercooler cools too little
026B Injection timing is wrong
026C Injection A gives too little fuel
026D Injection A gives too much fuel
026E coolant pump A of the intercooler|p
026F coolant thermostat|p
0270 injector A of cylinder 4|LH
0272 Cylinder 4 gives less or more power than the rest
0273 injector A of cylinder 5|LH
0275 Cylinder 5 gives less or more power than the rest
0276 injector A of cylinder 6|LH
0278 Cylinder 6 gives less or more power than the rest
0279 injector A of cylinder 7|L
027A fuel pump unit B|oquv
027E Injection A gives too little fuel after a cold start
027F Injection A gives too much fuel after a cold start
0280 injector A of cylinder 7|H
0281 Cylinder 7 gives less or more power than the rest
0282 injector A of cylinder 8|LH
0284 Cylinder 8 gives less or more power than the rest
0285 injector A of cylinder 9|LH
0287 Cylinder 9 gives less or more power than the rest
0288 injector A of cylinder 10|LH
028A fan of the intercooler|o91uvp
0290 Cylinder 10 gives less or more power than the rest
0291 injector A of cylinder 11|LH
0293 Cylinder 11 gives less or more power than the rest
0294 injector A of cylinder 12|LH
0296 Cylinder 12 gives less or more power than the rest
0297 Car went faster than allowed
0298 Engine oil is too hot
0299 Boost pressure of turbo/supercharger A is too low
029A Fuel correction of cylinder 1 is at its upper limit
029B Fuel correction of cylinder 1 is at its lower limit
029C Injector of cylinder 1 is clogged
029D Injector of cylinder 1 leaks
029E Fuel correction of cylinder 2 is at its upper limit
029F Fuel correction of cylinder 2 is at its lower limit
02A0 Injector of cylinder 2 is clogged
02A1 Injector of cylinder 2 leaks
02A2 Fuel correction of cylinder 3 is at its upper limit
02A3 Fuel correction of cylinder 3 is at its lower limit
02A4 Injector of cylinder 3 is clogged
02A5 Injector of cylinder 3 leaks
02A6 Fuel correction of cylinder 4 is at its upper limit
02A7 Fuel correction of cylinder 4 is at its lower limit
02A8 Injector of cylinder 4 is clogged
02A9 Injector of cylinder 4 leaks
02AA Fuel correction of cylinder 5 is at its upper limit
02AB Fuel correction of cylinder 5 is at its lower limit
02AC Injector of cylinder 5 is clogged
02AD Injector of cylinder 5 leaks
02AE Fuel correction of cylinder 6 is at its upper limit
02AF Fuel correction of cylinder 6 is at its lower limit
02B0 Injector of cylinder 6 is clogged
02B1 Injector of cylinder 6 leaks
02B2 Fuel correction of cylinder 7 is at its upper limit
02B3 Fuel correction of cylinder 7 is at its lower limit
02B4 Injector of cylinder 7 is clogged
02B5 Injector of cylinder 7 leaks
02B6 Fuel correction of cylinder 8 is at its upper limit
02B7 Fuel correction of cylinder 8 is at its lower limit
02B8 Injector of cylinder 8 is clogged
02B9 Injector of cylinder 8 leaks
02BA Fuel correction of cylinder 9 is at its upper limit
02BB Fuel correction of cylinder 9 is at its lower limit
02BC Injector of cylinder 9 is clogged
02BD Injector of cylinder 9 leaks
02BE Fuel correction of cylinder 10 is at its upper limit
02BF Fuel correction of cylinder 10 is at its lower limit
02C0 Injector of cylinder 10 is clogged
02C1 Injector of cylinder 10 leaks
02C2 Fuel correction of cylinder 11 is at its upper limit
02C3 Fuel correction of cylinder 11 is at its lower limit
02C4 Injector of cylinder 11 is clogged
02C5 Injector of cylinder 11 leaks
02C6 Fuel correction of cylinder 12 is at its upper limit
02C7 Fuel correction of cylinder 12 is at its lower limit
02C8 Injector of cylinder 12 is clogged
02C9 Injector of cylinder 12 leaks
02CA Boost pressure of turbo/supercharger B is too high
02CB Boost pressure of turbo/supercharger B is too low
02CC Learned offset of injector A of cylinder 1 is at its lower limit
02CD Learned offset of injector A of cylinder 1 is at its upper limit
02CE Learned offset of injector A of cylinder 2 is at its lower limit
02CF Learned offset of injector A of cylinder 2 is at its upper limit
02D0 Learned offset of injector A of cylinder 3 is at its lower limit
02D1 Learned offset of injector A of cylinder 3 is at its upper limit
02D2 Learned offset of injector A of cylinder 4 is at its lower limit
02D3 Learned offset of injector A of cylinder 4 is at its upper limit
02D4 Learned offset of injector A of cylinder 5 is at its lower limit
02D5 Learned offset of injector A of cylinder 5 is at its upper limit
02D6 Learned offset of injector A of cylinder 6 is at its lower limit
02D7 Learned offset of injector A of cylinder 6 is at its upper limit
02D8 Learned offset of injector A of cylinder 7 is at its lower limit
02D9 Learned offset of injector A of cylinder 7 is at its upper limit
02DA Learned offset of injector A of cylinder 8 is at its lower limit
02DB Learned offset of injector A of cylinder 8 is at its upper limit
02DC Learned offset of injector A of cylinder 9 is at its lower limit
02DD Learned offset of injector A of cylinder 9 is at its upper limit
02DE Learned offset of injector A of cylinder 10 is at its lower limit
02DF Learned offset of injector A of cylinder 10 is at its upper limit
02E0 diesel intake flap A|oPuvOC
02E6 position sensor of diesel intake flap A|erlhi
02EB motor current of diesel intake flap A|~
02EC Diesel intake flap A lets too much air through
02ED Diesel intake flap A lets too little air through
02EEx12 injector of cylinder #1|R
02FA Diesel intake flap does not find its end stops
02FB cold start fuel injection|ouvq
02FF timer for the time that the car stands|p
0300 Several cylinders misfire at random
0301x9 Cylinder #1 misfires
030Ax2 trigger signal of ignition #A|wlh
0310x3 Cylinder #10 misfires
0313 Engine misfires while the tank is almost empty
0314 An unidentified cylinder misfires
0315 Engine control has not learned the crankshaft sensor wheel
0316 Engine misfires right after the start
0317 Sensor for rough roads is missing
0318x2 Sensor #A for rough roads has an electrical fault
031Ax2 trigger signal of ignition #C|wlh
0320 engine speed signal of the ignition|erni
0324 Knock control has a fault
0325 knock sensor A|erlhi
032A knock sensor C|erlhi
032F Engine gives too little torque
0330 knock sensor B|erlhi
0335 crankshaft position sensor A|erlhi
033A knock sensor D|erlhi
033F Crankshaft and camshaft signals have lost step
0340x2 camshaft position sensor A of bank #1|erlhi
034A Crankshaft sensor reports a wrong start position
034B Crankshaft sensor reports a wrong direction
034C Ion current measurement of the ignition does not work correctly
0350 Circuit of an ignition coil has a fault or an open
0351x9 Ignition coil #A has a fault or an open in its control circuit
035Ax2 trigger signal of ignition #E|wlh
0360x3 Ignition coil #J has a fault or an open in its control circuit
0363 Engine misfires, and fuel was cut off
0364 DC/AC converter control unit|q
0365 camshaft position sensor B of bank 1|erlhi
036Ax2 trigger signal of ignition #G|wlh
0370 Fine timing signal A has a fault
0371 Fine timing signal A has too many pulses
0372 Fine timing signal A has too few pulses
0373 Fine timing signal A comes and goes
0374 Fine timing signal A is missing
0375 Fine timing signal B has a fault
0376 Fine timing signal B has too many pulses
0377 Fine timing signal B has too few pulses
0378 Fine timing signal B comes and goes
0379 Fine timing signal B is missing
037A glow plug lamp|uv
037C Valve lift is not changed correctly after a cold start
037D glow plug|FYZ
0380 Glow plug circuit A has an electrical fault
0381 glow plug lamp|o
0382 Glow plug circuit B has an electrical fault
0383 glow plug control unit 1|uv
0385 crankshaft position sensor B|erlhi
038Ax2 trigger signal of ignition #I|wlh
0390 camshaft position sensor B of bank 2|erlhi
0395 pressure sensor of cylinder 1|erlhi
039A pressure in cylinder 1|-+
039C pressure variation in cylinder 1|-+
039E combustion in cylinder 1|p
039F pressure sensor of cylinder 2|erlhi
03A4 pressure in cylinder 2|-+
03A6 pressure variation in cylinder 2|-+
03A8 combustion in cylinder 2|p
03A9 pressure sensor of cylinder 3|erlhi
03AE pressure in cylinder 3|-+
03B0 pressure variation in cylinder 3|-+
03B2 combustion in cylinder 3|p
03B3 pressure sensor of cylinder 4|erlhi
03B8 pressure in cylinder 4|-+
03BA pressure variation in cylinder 4|-+
03BC combustion in cylinder 4|p
03BD pressure sensor of cylinder 5|erlhi
03C2 pressure in cylinder 5|-+
03C4 pressure variation in cylinder 5|-+
03C6 combustion in cylinder 5|p
03C7 pressure sensor of cylinder 6|erlhi
03CC pressure in cylinder 6|-+
03CE pressure variation in cylinder 6|-+
03D0 combustion in cylinder 6|p
03D1 pressure sensor of cylinder 7|erlhi
03D6 pressure in cylinder 7|-+
03D8 pressure variation in cylinder 7|-+
03DA combustion in cylinder 7|p
03DB pressure sensor of cylinder 8|erlhi
03E0 pressure in cylinder 8|-+
03E2 pressure variation in cylinder 8|-+
03E4 combustion in cylinder 8|p
03E5 position sensor C of the adjuster of camshaft A (intake) of bank 1|emlh
03E9x3 position sensor #A of the lift changer of camshaft A (intake)|B
03EC lift changer C of camshaft A (intake) of bank 1|ouv91
03F1 lift changer C of camshaft B (exhaust) of bank 1|ouv91
03F6 position sensor C of the adjuster of camshaft B (exhaust) of bank 1|emlh
03FAx2 trigger signal of ignition #K|wlh
0400 Exhaust gas recirculation (EGR) A has the wrong flow
0401 Too little exhaust gas is returned to the engine (EGR A)
0402 Too much exhaust gas is returned to the engine (EGR A)
0403 EGR valve A|oq
0405x2 EGR sensor #A|lh
0409 EGR sensor A|e
040A EGR temperature sensor A|erlhi
040F EGR temperature sensors A and B|=
0410 Secondary air injection A has a fault
0411 Secondary air injection A has the wrong flow
0412x2 secondary air valve #A|e34
0418x2 control of the secondary air #A|e
041A EGR temperature sensor B|erlhi
041F secondary air valve A|L
0420 Catalytic converter of bank 1 is below its efficiency threshold
0421x2 Catalytic converter #1 of bank 1 is below its efficiency threshold
0423 Heated catalytic converter of bank 1 is below its efficiency threshold
0424 Heated catalytic converter of bank 1 does not get hot enough
0425 catalyst temperature sensor 1 of bank 1|erlh
0429 catalyst heater of bank 1|o
042A catalyst temperature sensor 2 of bank 1|erlh
042E EGR valve A|OC
0430 Catalytic converter of bank 2 is below its efficiency threshold
0431x2 Catalytic converter #1 of bank 2 is below its efficiency threshold
0433 Heated catalytic converter of bank 2 is below its efficiency threshold
0434 Heated catalytic converter of bank 2 does not get hot enough
0435 catalyst temperature sensor 1 of bank 2|erlh
0439 catalyst heater of bank 2|o
043A catalyst temperature sensor 2 of bank 2|erlh
043E EVAP leak test finds too little flow through its reference opening
043F EVAP leak test finds too much flow through its reference opening
0440 Fuel vapor system (EVAP) has a fault
0441 Fuel vapor system (EVAP) is purged with the wrong flow
0442 Fuel vapor system (EVAP) has a small leak
0443 EVAP purge valve A|e34
0446 EVAP vent control has an electrical fault
0447 EVAP vent control has an open in its control circuit
0448 EVAP vent control has a short in its control circuit
0449 EVAP vent valve|o
044A EGR sensor C|erlhi
044F secondary air valve A|H
0450 EVAP pressure sensor A|erlhi
0455 Fuel vapor system (EVAP) has a large leak
0456 Fuel vapor system (EVAP) has a very small leak
0457 Fuel vapor system (EVAP) leaks at the fuel cap (loose or missing)
0458 EVAP purge valve A|LH
045A EGR valve B|cquvOC
0460 fuel level sensor A|erlhi
0465 EVAP purge flow sensor|erlhi
046Ax2 catalyst temperature sensors 1 and 2 of bank #1|=
046Cx2 EGR sensor #A|ri
0470 exhaust pressure sensor A|erlhi
0475 exhaust pressure control valve A|fpLHI
047A exhaust pressure sensor B|erlhi
047F exhaust pressure control valve A|O
0480x3 cooling fan #1|c
0483 Cooling fan does not behave correctly
0484 Cooling fan draws too much current
0485 Cooling fan has a fault in its power or ground
0486 EGR sensor B|e
0487 EGR throttle A|oq
0489 EGR valve A|u
048A exhaust pressure control valve A|C
048B position sensor of exhaust pressure control valve A|erlhi
0490 EGR valve A|v
0491x2 Secondary air injection of bank #1 gives too little air
0493 Cooling fan runs too fast
0494 cooling fan 1|ab
0496 Fuel vapor system (EVAP) is purged too much
0497 Fuel vapor system (EVAP) is purged too little
0498 EVAP vent valve|uv
049A Exhaust gas recirculation (EGR) B has the wrong flow
049B Too little exhaust gas is returned to the engine (EGR B)
049C Too much exhaust gas is returned to the engine (EGR B)
049Dx2 position of EGR valve #A|B
049F exhaust pressure control valve B|fpLHIOC
04A6 position sensor of exhaust pressure control valve B|erlhi
04AB EVAP purge valve B|wLH8C
04B0 refueling vapor control valve|wLH8C
04B5 fuel door|OC
04B7 position sensor of the fuel door|ielh
04BB lock of the fuel door|oPuv
04BF release of the fuel door|oPuv
04C3 lock position sensor of the fuel door|erlhi
04C8 fuel door button|e9lhi1
04CE EGR temperature sensor C|erlhi
04D3 exhaust brake input|erlhi
04D8 Closed-loop control of the exhaust gas recirculation starts too late
04D9 Control of the exhaust gas recirculation is at its limit and the flow stays too low
04DA Control of the exhaust gas recirculation is at its limit and the flow stays too high
04DB Hose of the crankcase ventilation has come off
04DC position sensor of the fuel door|r
04DD Too little exhaust gas is returned after a cold start (EGR A)
04DE Too much exhaust gas is returned after a cold start (EGR A)
04DF EVAP purge valve A|8C
04E1 crankcase ventilation hose connection sensor|elhi
04E5 EGR temperature sensor D|erlhi
04EA Fuel vapor system (EVAP) has a small leak on the fuel tank side
04EB Fuel vapor system (EVAP) has a small leak on the fresh air side
04EC Fuel vapor system (EVAP) has a large leak on the fuel tank side
04ED Fuel vapor system (EVAP) has a large leak on the fresh air side
04EE Fuel vapor system (EVAP) has a very small leak on the fuel tank side
04EF Fuel vapor system (EVAP) has a very small leak on the fresh air side
04F0 EVAP high-load purge line A|p
04F1 EVAP purge line|p
04F2x2 catalyst heater of bank #1|s
04F4x2 catalyst heater of bank #1|L
04F6x2 catalyst heater of bank #1|H
04F8x2 catalyst heater of bank #1|I
04FA EGR valve A|^
04FB crankcase ventilation hose connection sensor|m
04FC crankcase ventilation system|p
04FD processor of EGR valve A|p
04FEx2 catalyst heater of bank #1|R
0500 vehicle speed sensor A|erl
0503 Vehicle speed sensor A sends a signal that comes and goes
0504 brake switches A and B|=
0505 Idle speed control has a fault
0506 Engine idles too slowly
0507 Engine idles too fast
0508 idle air valve|LH
050A Idle speed is wrong after a cold start
050B Ignition timing is wrong after a cold start
050C Coolant warms up wrongly after a cold start
050D Engine idles roughly after a cold start
050E Exhaust gas temperature is wrong after a cold start
050F Vacuum of the brake booster is too low
0510 Switch for the closed throttle has a fault
0511 idle air valve|c
0512 Starter request signal has an electrical fault
0513 Immobilizer does not recognize the key
0514 battery temperature sensor|relh
0518 idle air valve|jp
051A crankcase pressure sensor A|erlhi
051F Filter of the crankcase ventilation is blocked
0520 engine oil pressure switch A|emlh
0524 Engine oil pressure is too low
0525 cruise control servo|q
0526 speed sensor of the cooling fan|erni
052A Camshaft A (intake) of bank 1 runs too early after a cold start
052B Camshaft A (intake) of bank 1 runs too late after a cold start
052C Camshaft A (intake) of bank 2 runs too early after a cold start
052D Camshaft A (intake) of bank 2 runs too late after a cold start
052E PCV regulator valve|p
052F glow plug control unit 1|x
0530 refrigerant pressure sensor A|erlh
0534 Air conditioning has lost refrigerant
0535 evaporator temperature sensor|erlhi
053A PCV heater A|ouvp
053E crankcase pressure|+
053F Fuel pressure of bank 1 is implausible after a cold start
0540 intake air heater A|eLH3
0544x2 exhaust gas temperature sensor 1 of bank #1|elh
054A Camshaft B (exhaust) of bank 1 runs too early after a cold start
054B Camshaft B (exhaust) of bank 1 runs too late after a cold start
054C Camshaft B (exhaust) of bank 2 runs too early after a cold start
054D Camshaft B (exhaust) of bank 2 runs too late after a cold start
054E Engine gets too little fuel at idle
054F Engine gets too much fuel at idle
0550 power steering pressure switch|erlhi
0555 brake booster pressure sensor|erlhi
055A engine oil pressure switch B|emlh
055E control unit of the oxygen sensors|x
055F Engine oil pressure is out of its range
0560 Battery voltage of the car is wrong
0561 Battery voltage of the car is not stable
0562 Battery voltage of the car is too low
0563 Battery voltage of the car is too high
0564 cruise control multi-function input A|e
0565 Cruise control signal "on" has a fault
0566 Cruise control signal "off" has a fault
0567 Cruise control signal "resume" has a fault
0568 Cruise control signal "set" has a fault
0569 Cruise control signal "coast" has a fault
056A Cruise control signal "increase distance" has a fault
056B Cruise control signal "decrease distance" has a fault
056C Cruise control signal "cancel" has a fault
056D reductant control unit|x
056Ex2 Boost pressure control #A does not work correctly after a cold start
0570 Cruise control signal "accelerate" has a fault
0571 brake switch A|elh
0574 Car is too fast for the cruise control
0575 cruise control input|elh
0578 cruise control multi-function input A|Sr
057A brake pedal position sensor A|wrlhi
057F charge level of battery A|~
0580 cruise control multi-function input A|lh
0582 vacuum valve of the cruise control|ouv
0585 cruise control multi-function inputs A and B|=
0586 vent valve of the cruise control|ouv
0589 cruise control multi-function input B|e
058A battery monitor unit|p
058B Battery monitor measures the current wrongly
058C Battery monitor measures the temperature wrongly
058D Battery monitor measures the voltage wrongly
058E battery monitor unit|^
058F battery monitor unit temperature|-
0590 cruise control multi-function input B|Srlh
0594 cruise control servo|ouv
0597 thermostat heater|ouv
059A position sensor of grille shutter A|erhli
059F grille shutter A|91
05A1 Grille shutter A does not find its end stops
05A2 grille shutter A|oqvutyz
05A9 position sensor of grille shutter B|erhli
05AE grille shutter B|91
05B0 Grille shutter B does not find its end stops
05B1 grille shutter B|oqvutyz
05B8 airbag deployment signal|wlh
05BB Airbags or belt tensioners have fired
05BC stop-start mode switch|wrlh
05C0x2 control unit #A of the grille shutter|^
05C2 coolant pressure sensor|erlhi
05C7 economy mode switch|wrlh
05CB Parts of the car do not fit each other
05CCx2 Camshaft A (intake) of bank #1 is not adjusted correctly after a cold start
05CEx2 Camshaft B (exhaust) of bank #1 is not adjusted correctly after a cold start
05D0x2 driver mode select switch #A|elhm
05D8 PCV regulator valve|ouv
05DB brake pedal position sensor B|wrlhi
05E0 brake pedal position sensors A and B|=
05E1x2 refrigerant pressure sensor #A|i
05E3 park brake switch|elhri
05E8 engine oil bypass valve|ouv
05EB Temperature at the inlet of the SCR catalyst is too low after a cold start
05EC Injection timing is wrong after a cold start
05ED reductant heater control unit|s
05EE reductant pump|tyz
05F1 Reductant pump has a power supply that stays on
05F2 Reductant pump has a power supply that stays off
05F3 exhaust treatment power relay|ouv10
05F8 reductant heater control unit|p
05F9 stop-start status signal|elh
05FC Fuel pressure of bank 2 is implausible after a cold start
05FD boost pressure control A|^
05FE grille shutter C|9
05FF brake pressure sensor and brake pedal position sensor|=
0600 Data line between control units has a fault
0601 Control unit has a wrong checksum in its memory
0602 Control unit is not programmed correctly
0603 Control unit has lost its learned values (keep-alive memory)
0604 Control unit has a fault in its working memory (RAM)
0605 Control unit has a fault in its program memory (ROM)
0606 Control unit has a fault in its processor
0607 Control unit does not work correctly
0608x2 Speed output #A of the control unit has a fault
060A Control unit has a fault in the processor that watches it
060B Control unit does not convert its sensor signals correctly
060C Control unit has a fault in its main processor
060D Control unit fails its internal check of the accelerator pedal
060E Control unit fails its internal check of the throttle position
060F Control unit fails its internal check of the coolant temperature
0610 Control unit is set up for other equipment than the car has
0611 fuel injector control unit|p
0612 Fuel injector control unit relay has a fault in its control
0613 Transmission control unit has a fault in its processor
0614 Control units of engine and transmission do not fit each other
0615 starter relay A|eLH
0618 Alternative fuel control unit has lost its learned values (keep-alive memory)
0619 Alternative fuel control unit has a fault in its memory
061A Control unit fails its internal check of the torque
061B Control unit fails its internal check of the torque calculation
061C Control unit fails its internal check of the engine speed
061D Control unit fails its internal check of the intake air
061E Control unit fails its internal check of the brake signal
061F Control unit fails its internal check of the throttle actuator
0620 alternator|c
0621 alternator lamp line (L)|e
0622 alternator field line (F)|e
0623 charge lamp line|c
0624 fuel cap lamp|c
0625 alternator field line (F)|LH
0627 fuel pump A|ouvq
062B Control unit fails its internal check of the injectors
062C Control unit fails its internal check of the vehicle speed
062Dx2 fuel injector driver of bank #1|R
062F Control unit has a fault in its lasting memory (EEPROM)
0630 Vehicle identification number in the engine control unit is missing or wrong
0631 Vehicle identification number in the transmission control unit is missing or wrong
0632 Mileage is not programmed into the engine control unit
0633 Immobilizer key is not programmed into the engine control unit
0634 temperature A in the control unit|+
0635 power steering|cuv
0638x2 throttle actuator of bank #1|P
063A alternator voltage A|FXYZ
063E Engine control unit finds no throttle signal to set itself up of bank 1
063F Engine control unit finds no coolant temperature to set itself up
0640 intake air heater|c
0641 reference voltage A of the sensors|w-+
0644 Data line to the instrument display has an electrical fault
0645 air conditioning clutch relay|cuv
0648 immobilizer lamp|c
0649 cruise control lamp|c
064A fuel pump control unit A|f
064B power take-off control unit|f
064C glow plug control unit 1|f
064Dx2 Control unit has a fault in its part for the oxygen sensors of bank #1
064F Control unit has software that is not allowed for it
0650 malfunction indicator lamp|o
0651 reference voltage B of the sensors|w-+
0654 engine speed output|w
0655 overheating lamp|c
0656 fuel level output|e
0657 actuator supply voltage A|w-+
065A alternator system|p
065B alternator A|qM
065D reductant system malfunction lamp|c
065Ex2 intake manifold tuning valve of bank #1|p
0660x2 intake manifold tuning valve of bank #1|ouv
0666 temperature sensor A in the control unit|emlh
066Ax3 glow plug of cylinder #1|uv
0670 glow plug control unit 1|o
0671x9 glow plug of cylinder #1|w
067Ax3 glow plug of cylinder #4|uv
0680x3 glow plug of cylinder #10|w
0683 data line between glow plug control unit 1 and engine control unit|eR
0685 main relay of the engine control unit|ouvWY
068A Main relay of the engine control unit switches off too early
068B Main relay of the engine control unit switches off too late
068Cx2 glow plug of cylinder #7|uv
0690 main relay of the engine control unit|Z
0691x3 cooling fan #1|uv
0697 reference voltage C of the sensors|w-+
069Ax2 glow plug of cylinder #9|uv
069E fuel pump control unit|G
069F lamp of the throttle control|c
06A0 variable air conditioning compressor|cuv
06A3 reference voltage D of the sensors|w-+
06A6x4 reference voltage #A of the sensors|~
06AA temperature B in the control unit|+
06AB temperature sensor B in the control unit|emlh
06AF Torque control has shut the engine down
06B0x2 sensor power supply #A|wLH
06B6x2 Control unit has a fault in its part for the knock sensor #1
06B8 Control unit has a fault in its non-volatile memory (NVRAM)
06B9x12 glow plug of cylinder #1|R
06C5x12 glow plug of cylinder #1|!
06D1 Control unit fails its internal check of the ignition coils
06D2x2 reference voltage #E of the sensors|w-+~
06DA engine oil pressure valve|ouv91
06DF Glow plug control unit 1 has a wrong checksum in its memory
06E0x2 glow plug of cylinder #11|uv
06E4 Wake-up line of the control unit has implausible values
06E5 glow plug control unit 1|p
06E6 sensor power supply C|wLH
06E9 Starter does not turn the engine correctly
06EAx2 processor of NOx sensor #1 of bank 1|p
06EC fuel injector control unit|G
06ED engine speed output|LH
06EF Engine does not restart correctly
06F0 reductant temperature sensor in the control unit|emlh
06F4 stop-start mode lamp|c
06F5 glow plug control unit 2|fouvxp
06FB Glow plug control unit 2 has a wrong checksum in its memory
06FC data line between glow plug control unit 2 and engine control unit|eR
06FE Diesel intake flap does not follow its control after a cold start
06FF economy mode lamp|c
)";

// P20 to P26: more of the same.
const std::string_view more_engine_codes = R"(
2000x2 NOx adsorber of bank #1 is below its efficiency threshold
2002x2 Particulate filter of bank #1 does not hold back enough soot
2004x2 intake manifold flap of bank #1|O
2006x2 intake manifold flap of bank #1|C
2008 intake manifold flap of bank 1|oup
200B intake manifold flap of bank 2|p
200Cx2 particulate filter of bank #1|^
200Ex2 catalytic converter of bank #1|^
2010 intake manifold flap of bank 1|v
2011 intake manifold flap of bank 2|ouv
2014 position sensor of the intake manifold flap of bank 1|erlhi
2019 position sensor of the intake manifold flap of bank 2|e
201A reductant injection valve 1 of bank 2|R
201Bx2 actuator of the intake manifold flap of bank #1|y
201Dx2 actuator of the intake manifold flap of bank #1|p
201F reductant pump A|1
2020 position sensor of the intake manifold flap of bank 2|rlhi
2024 EVAP vapor temperature sensor|emlhi
2029 Fuel-fired heater is switched off
202A reductant tank heater|ouv
202D Reductant leaks
202E reductant injection valve 1 of bank 1|R
202F reductant supply|q
2030 Fuel-fired heater does not work correctly
2031x2 exhaust gas temperature sensor 2 of bank #1|elh
2037 air pressure sensor A of the reductant injection|erl
203A reductant level sensor A|erlhi
203F Reductant tank is almost empty
2040 air pressure sensor A of the reductant injection|hi
2042 reductant temperature sensor A|erlhi
2047 reductant injection valve 1 of bank 1|wLH
204A reductant pressure sensor|erlhi
204F reductant system of bank 1|p
2050 reductant injection valve 1 of bank 2|wLH
2053x2 reductant injection valve 2 of bank #1|wLH
2059 reductant injection air pump|o
205A reductant tank temperature sensor A|erlhi
205F reductant system of bank 2|p
2060 reductant injection air pump|uv
2062 reductant supply|ouv
2065 fuel level sensor B|emlhi
206A reductant quality sensor|erlh
206E intake manifold tuning valve of bank 2|OC
2070 intake manifold tuning valve of bank 1|OC
2072 Throttle of bank 1 is blocked by ice
2073 Air intake does not match the throttle position at idle
2074 Air intake does not match the throttle position under load
2075x2 position sensor of the intake manifold tuning valve of bank #1|erlhi
207F reductant quality|~
2080x2 exhaust gas temperature sensor 1 of bank #1|ri
2084x2 exhaust gas temperature sensor 2 of bank #1|ri
2088 adjuster of camshaft A (intake) of bank 1|uv
208A reductant pump A|o9uv
208Ex2 reductant injection valve 1 of bank #1|C
2090 adjuster of camshaft B (exhaust) of bank 1|uv
2092 adjuster of camshaft A (intake) of bank 2|uv
2094 adjuster of camshaft B (exhaust) of bank 2|uv
2096 Fuel mixture after the catalytic converter of bank 1 is too lean
2097 Fuel mixture after the catalytic converter of bank 1 is too rich
2098 Fuel mixture after the catalytic converter of bank 2 is too lean
2099 Fuel mixture after the catalytic converter of bank 2 is too rich
209A air pressure sensor B of the reductant injection|erlh
209E air pressure sensors A and B of the reductant injection|=
209F reductant tank heater|q
20A0 reductant purge control valve A|wpLHOC
20A6 air pressure valve of the reductant injection|wpLHOC
20AC reductant metering unit temperature sensor|erlhi
20B1 reductant heater coolant control valve|w8LH
20B5 reductant metering unit heater|oquv
20B9x4 reductant heater #A|oquv
20C9 reductant control unit|G
20CA Air of the reductant injection leaks
20CBx2 exhaust fuel injector #A|oPuvOC
20D7 exhaust fuel supply|oPuvOC
20DD exhaust fuel pressure sensor|erlhi
20E2x2 exhaust gas temperature sensors 1 and #2 of bank 1|=
20E4 exhaust gas temperature sensors 2 and 3 of bank 1|=
20E5 exhaust gas temperature sensors 1 and 2 of bank 2|=
20E6 air pressure of the reductant injection|-+
20E8 reductant pressure|-+
20EA Main relay of the reductant control unit switches off too early
20EB Main relay of the reductant control unit switches off too late
20EC SCR catalyst of bank 1|^
20ED SCR pre-catalyst of bank 1|^
20EE SCR catalyst 1 of bank 1|g
20EF SCR pre-catalyst of bank 1|g
20F0 SCR catalyst of bank 2|^
20F1 SCR pre-catalyst of bank 2|^
20F2 SCR catalyst of bank 2|g
20F3 SCR pre-catalyst of bank 2|g
20F4 reductant consumption|-+
20F6x2 reductant injection valve 1 of bank #1|O
20F8x2 intake manifold flap of bank #1|q
20FA reductant pump B|o9uv
20FE reductant metering unit 1|p
20FF reductant control unit|p
2100 motor of throttle actuator A|wRLH
2104 Throttle control has a fault and lets the engine only idle
2105 Throttle control has a fault and has shut the engine down
2106 Throttle control has a fault and limits the engine power
2107 Control unit of throttle actuator A has a fault in its processor
2108 control unit of throttle actuator A|p
2109 Throttle or pedal position sensor A is wrong at its lower stop
210A motor of throttle actuator B|wRLH
210E Throttle or pedal position sensors C and F disagree
210F Throttle control B has a fault and limits the engine speed
2110 Throttle control A has a fault and limits the engine speed
2111 Throttle A is stuck open
2112 Throttle A is stuck closed
2113x5 Throttle or pedal position sensor #B is wrong at its lower stop
2118 motor current of throttle actuator A|~
2119 throttle body of throttle actuator A|p
211A Throttle B is stuck open
211B Throttle B is stuck closed
211C motor current of throttle actuator B|~
211D throttle body of throttle actuator B|p
211E Control unit of throttle actuator B has a fault in its processor
211F control unit of throttle actuator B|p
2120x2 throttle or pedal position sensor #D|erlhi
212A throttle position sensor G|erlhi
212F Throttle or pedal position sensors F and G disagree
2130 throttle or pedal position sensor F|erlhi
2135x2 Throttle or pedal position sensors A and #B disagree
2137 Throttle or pedal position sensors B and C disagree
2138x2 Throttle or pedal position sensors D and #E disagree
213A EGR throttle B|oquv
213E Fuel injection has a fault and the engine was shut down
213F Fuel pump has a fault and the engine was shut down
2140 Throttle or pedal position sensors E and F disagree
2141 EGR throttle A|uv
2143 vent valve of the EGR|ouv
2146 fuel injector group A|tyz
2149 fuel injector group B|t
214A inlet of the SCR catalyst|^
214B SCR catalyst is too hot at its inlet while the particulate filter burns clean
214C outlet of the SCR catalyst|^
214D SCR catalyst is too hot at its outlet while the particulate filter burns clean
214E reductant pump A current|+
214F reductant heater A current|+
2150 fuel injector group B|yz
2152x2 fuel injector group #C|tyz
2158 vehicle speed sensor B|er
215A Vehicle speed and wheel speed disagree
215B Vehicle speed and speed of the output shaft disagree
215C Speed of the output shaft and wheel speed disagree
215D reductant pump B|1
215E reductant heater D current|-+
2160 vehicle speed sensor B|l
2161 Vehicle speed sensor B sends a signal that comes and goes
2162 vehicle speed sensors A and B|=
2163x6 Throttle or pedal position sensor #A is wrong at its upper stop
2169 exhaust pressure regulator vent solenoid|o
216Ax2 fuel injector group #E|tyz
2170 exhaust pressure regulator vent solenoid|uv
2172 Throttle suddenly lets too much air through
2173 Throttle lets too much air through
2174 Throttle suddenly lets too little air through
2175 Throttle lets too little air through
2176 Throttle actuator A has not learned its idle position
2177 Fuel mixture of bank 1 is too lean above idle
2178 Fuel mixture of bank 1 is too rich above idle
2179 Fuel mixture of bank 2 is too lean above idle
217Ax2 fuel injector group #G|tyz
2180 Fuel mixture of bank 2 is too rich above idle
2181 cooling system|p
2182 coolant temperature sensor 2|erlhi
2187 Fuel mixture of bank 1 is too lean at idle
2188 Fuel mixture of bank 1 is too rich at idle
2189 Fuel mixture of bank 2 is too lean at idle
218A Throttle actuator B has not learned its idle position
218B throttle or fuel cut-off B|eRLH
218F No reductant flows
2190 Fuel mixture of bank 2 is too rich at idle
2191 Fuel mixture of bank 1 is too lean under load
2192 Fuel mixture of bank 1 is too rich under load
2193 Fuel mixture of bank 2 is too lean under load
2194 Fuel mixture of bank 2 is too rich under load
2195 Oxygen sensor 1 of bank 1 always reports too lean a mixture
2196 Oxygen sensor 1 of bank 1 always reports too rich a mixture
2197 Oxygen sensor 1 of bank 2 always reports too lean a mixture
2198 Oxygen sensor 1 of bank 2 always reports too rich a mixture
2199 intake air temperature sensors 1 and 2|=
219Ax2 Cylinders of bank #1 get different fuel mixtures
219Cx12 Cylinder #1 gets another fuel mixture than the rest
21A8x2 reductant level sensor #B|erlhi
21B2 Closed-loop control of the NOx adsorber starts too late
21B3 Control of the NOx adsorber is at its upper limit
21B4x2 NOx adsorber of bank #1|^
21B6x12 Injection of cylinder #1 has the wrong timing after a cold start
21C2 reductant heater relay|ouv
21C5x2 reductant level sensor #A|S
21C7 main relay of the reductant control unit|ouv
21CA reductant control unit|syz
21CD reductant quality unit|yp
21CFx12 injector B of cylinder #1|w
21DB injector B of cylinder 1|LH
21DD reductant heater A current|-
21DEx11 injector B of cylinder #2|LH
21F4 Fuel mixture of system B of bank 1 is too lean above idle
21F5 Fuel mixture of system B of bank 1 is too rich above idle
21F6 Fuel mixture of system B of bank 2 is too lean above idle
21F7 Fuel mixture of system B of bank 2 is too rich above idle
21F8 Fuel mixture of system B of bank 1 is too lean at idle
21F9 Fuel mixture of system B of bank 1 is too rich at idle
21FA Fuel mixture of system B of bank 2 is too lean at idle
21FB Fuel mixture of system B of bank 2 is too rich at idle
21FC Fuel mixture of system B of bank 1 is too lean under load
21FD Fuel mixture of system B of bank 1 is too rich under load
21FE Fuel mixture of system B of bank 2 is too lean under load
21FF Fuel mixture of system B of bank 2 is too rich under load
2200 NOx sensor 1 of bank 1|erlhi
2205 heater of NOx sensor 1 of bank 1|ouvFX
220Ax2 NOx sensor #1 of bank 1|s
220Cx2 NOx sensor #1 of bank 2|s
220Ex2 heater of NOx sensor #1 of bank 1|q
2210 heater of NOx sensor 1 of bank 1|YZJ
2213 NOx sensor of bank 2|erlhi
2218 heater of the NOx sensor of bank 2|ou
221Ax2 NOx sensors 1 and 2 of bank #1|=
221Cx2 reductant heater #B current|-+
2220 heater of the NOx sensor of bank 2|vFXYZJ
2226 ambient pressure sensor A|erlh
222A ambient pressure sensor B|erlhi
222F ambient pressure sensors A and B|=
2230 ambient pressure sensor A|i
2231x3 Oxygen sensor #1 of bank 1 has a short between signal and heater
2234x3 Oxygen sensor #1 of bank 2 has a short between signal and heater
2237 positive current line of oxygen sensor 1 of bank 1|ouv
223Ax2 reductant heater #E|c
223Cx2 pump current of the oxygen sensor of bank #1|~
223Ex2 Oxygen sensor of bank #1 has the wrong reference resistance
2240 positive current line of oxygen sensor 1 of bank 2|ouv
2243 reference voltage of oxygen sensor 1 of bank 1|w~-+
2247 reference voltage of oxygen sensor 1 of bank 2|w~-
224Ax2 Heater of NOx sensor #1 of bank 1 has the wrong resistance
224C alternative fuel tank shutoff valve A|o9uv
2250 reference voltage of oxygen sensor 1 of bank 2|+
2251x2 negative current line of oxygen sensor 1 of bank #1|ouv
2257 control of the secondary air A|LH
2259 control of the secondary air B|L
225Ax2 NOx sensor #1 of bank 1 has lost its calibration
225C NOx sensor 1 of bank 1 always measures too much
225D NOx sensor 1 of bank 1 always measures too little
225E NOx sensor 2 of bank 1 always measures too much
225F NOx sensor 2 of bank 1 always measures too little
2260 control of the secondary air B|H
2261 boost bypass valve A|M
2262 Turbo/supercharger A builds no boost pressure
2263 boost system of turbo/supercharger A|p
2264 sensor A for water in the fuel|erlhi
2269 Water is in the fuel (sensor A)
226A lamp for water in the fuel|c
226B Boost pressure of turbo/supercharger A is far too high
226C turbocharger boost control A|2
226Dx2 Particulate filter of bank #1 is broken or empty
226F turbocharger boost control B|2
2270 Oxygen sensor 2 of bank 1 always reports too lean a mixture
2271 Oxygen sensor 2 of bank 1 always reports too rich a mixture
2272 Oxygen sensor 2 of bank 2 always reports too lean a mixture
2273 Oxygen sensor 2 of bank 2 always reports too rich a mixture
2274 Oxygen sensor 3 of bank 1 always reports too lean a mixture
2275 Oxygen sensor 3 of bank 1 always reports too rich a mixture
2276 Oxygen sensor 3 of bank 2 always reports too lean a mixture
2277 Oxygen sensor 3 of bank 2 always reports too rich a mixture
2278 Plugs of oxygen sensors 3 of banks 1 and 2 are swapped
2279 Air intake of bank 1 leaks
227A ambient pressure sensor C|erlhi
227F Air intake leaks or is blocked between air filter and air flow sensor of bank 2
2280 Air intake leaks or is blocked between air filter and air flow sensor of bank 1
2281 Air intake leaks between air flow sensor and throttle
2282 Air intake leaks between throttle and intake valves
2283 injector control pressure sensor|erlhi
2288 injector control pressure|+
2289 Injector control pressure is too high while the engine is off
228Ax2 Fuel pressure regulator #A has a fault and the engine was shut down
228C Fuel pressure regulator A cannot keep the pressure, which is too low
228D Fuel pressure regulator A cannot keep the pressure, which is too high
228E Fuel pressure regulator A has learned up to its lower limit
228F Fuel pressure regulator A has learned up to its upper limit
2290 injector control pressure|-
2291 Injector control pressure is too low while the engine is cranked
2292 injector control pressure|I
2293 fuel pressure regulator B|pouv
2297x2 Oxygen sensor 1 of bank #1 sends implausible values while the car slows down
2299 Brake and accelerator pedal are pressed at the same time
229A Fuel pressure regulator B cannot keep the pressure, which is too low
229B Fuel pressure regulator B cannot keep the pressure, which is too high
229C Fuel pressure regulator B has learned up to its lower limit
229D Fuel pressure regulator B has learned up to its upper limit
229E NOx sensor 2 of bank 1|erlhi
22A3 heater of NOx sensor 2 of bank 1|ouvFXYZJ
22AB positive current line of oxygen sensor 2 of bank 1|ouv
22AE reference voltage of oxygen sensor 2 of bank 1|w~-+
22B2 negative current line of oxygen sensor 2 of bank 1|ouv
22B5 trim resistor line of oxygen sensor 2 of bank 1|wLH
22B8 positive current line of oxygen sensor 2 of bank 2|ouv
22BB reference voltage of oxygen sensor 2 of bank 2|w~-+
22BF negative current line of oxygen sensor 2 of bank 2|ouv
22C2 trim resistor line of oxygen sensor 2 of bank 2|wLH
22C5 turbocharger compressor outlet valve|ouvOC
22CA turbocharger compressor outlet switching valve|ouvOC
22CF turbocharger turbine inlet valve|ouvOC
22D4 turbocharger turbine inlet valve position sensor|erlhi
22D9x8 alternative fuel injector of cylinder #1|ouvq
22F9 NOx sensor 1 of bank 1 reacts slowly to rising values
22FA NOx sensor 1 of bank 1 reacts slowly to falling values
22FB NOx sensor 1 of bank 1 has a fault in its measuring cell
22FC NOx sensor 2 of bank 1 reacts slowly to rising values
22FD NOx sensor 2 of bank 1 reacts slowly to falling values
22FE NOx sensor 2 of bank 1 has a fault in its measuring cell
22FF temperature at the inlet of the SCR catalyst|-
2300 ignition coil A|uv
2302 secondary side of ignition coil A|e
2303 ignition coil B|uv
2305 secondary side of ignition coil B|e
2306 ignition coil C|uv
2308 secondary side of ignition coil C|e
2309 ignition coil D|u
230Ax6 Fuel mixture of cylinder #1 cannot be corrected any further
2310 ignition coil D|v
2311 secondary side of ignition coil D|e
2312 ignition coil E|uv
2314 secondary side of ignition coil E|e
2315 ignition coil F|uv
2317 secondary side of ignition coil F|e
2318 ignition coil G|uv
231Ax6 Fuel mixture of cylinder #7 cannot be corrected any further
2320 secondary side of ignition coil G|e
2321 ignition coil H|uv
2323 secondary side of ignition coil H|e
2324 ignition coil I|uv
2326 secondary side of ignition coil I|e
2327 ignition coil J|uv
2329 secondary side of ignition coil J|e
232A Transmission control unit has shut the engine down
232B Learned offset of injector A of cylinder 11 is at its lower limit
232C Learned offset of injector A of cylinder 11 is at its upper limit
232D Learned offset of injector A of cylinder 12 is at its lower limit
232E Learned offset of injector A of cylinder 12 is at its upper limit
232F Oxygen sensor 2 of bank 1 sends implausible values while the car slows down
2330 ignition coil K|uv
2332 secondary side of ignition coil K|e
2333 ignition coil L|uv
2335 secondary side of ignition coil L|e
2336x4 Cylinder #1 knocks
233A fuel pressure regulator C|ouv
233D fuel pressure regulator B|tyz
2340x8 Cylinder #5 knocks
2348 pressure sensor of cylinder 9|erlhi
234D pressure in cylinder 9|-+
234F pressure variation in cylinder 9|-+
2351 combustion in cylinder 9|p
2352 pressure sensor of cylinder 10|erlhi
2357 pressure in cylinder 10|-+
2359 pressure variation in cylinder 10|-+
235B combustion in cylinder 10|p
235C pressure sensor of cylinder 11|erlhi
2361 pressure in cylinder 11|-+
2363 pressure variation in cylinder 11|-+
2365 combustion in cylinder 11|p
2366 pressure sensor of cylinder 12|erlhi
236B pressure in cylinder 12|-+
236D pressure variation in cylinder 12|-+
236F combustion in cylinder 12|p
2370 fuel volume regulator B|oquv
2374 turbo/supercharger inlet pressure sensor B|erlhi
2379 Oxygen sensor 2 of bank 2 sends implausible values while the car slows down
237Ax2 Oxygen sensor 2 of bank #1 does not get exhaust gas to measure
237C bypass valve A of the exhaust heat exchanger|ouvP
2380x2 EGR sensor #D|ehlri
238A sensor B for water in the fuel|erlhi
238F Water is in the fuel (sensor B)
2390 diesel intake flap B|oPuvOC
2396 position sensor of diesel intake flap B|emlhi
239B motor current of diesel intake flap B|~
239C Diesel intake flap B lets too much air through
239D Diesel intake flap B lets too little air through
239Ex2 Oxygen sensor 2 of bank #1 sends implausible values while the car slows down
23A0x2 Oxygen sensor 2 of bank #1 does not get exhaust gas to measure
23A2 bypass valve B of the exhaust heat exchanger|ouvPOC
23A8 Bypass valve B of the exhaust heat exchanger does not find its end stops
23A9 Engine was shut down because control units do not reach each other
23AA boost bypass valve A|S
23AB processor of NOx sensor 3 of bank 1|p
23AC NOx sensor 3 of bank 1|erlhi
23B1 heater of NOx sensor 3 of bank 1|ouvFX
23B6 NOx sensor 3 of bank 1|s
23B7 heater of NOx sensor 3 of bank 1|qYZJ
23BB Heater of NOx sensor 3 of bank 1 has the wrong resistance
23BC NOx sensor 3 of bank 1 has lost its calibration
23BD NOx sensor 3 of bank 1 always measures too much
23BE NOx sensor 3 of bank 1 always measures too little
23BF NOx sensor 3 of bank 1 reacts slowly to rising values
23C0 NOx sensor 3 of bank 1 reacts slowly to falling values
23C1 NOx sensor 3 of bank 1 has a fault in its measuring cell
23C2 NOx sensor 3 of bank 1 reacts late to falling values
23C3 engine coolant bypass valve C position sensor|elh
23C6 engine coolant bypass valve C|D
23C7 fuel heater control unit power|ouv
23CA fuel rail heater|ouv
23CD fuel heater control unit|WXYZ
23D1x4 fuel heater of cylinder #1|ovup
23E1 EGR valve C|oquvOC
23E7 Too little exhaust gas is returned to the engine (EGR C)
23E8 Too much exhaust gas is returned to the engine (EGR C)
23E9 position signal output of camshaft A (intake) of bank 2|wLH
23ECx2 position signal output of camshaft B (exhaust) of bank #1|wLH
23F2x12 Cylinder #1 gets another fuel mixture than the rest from injector B
23FEx2 Cylinders of bank #1 get different fuel mixtures from system B
2400 EVAP leak detection pump|ouvWXYZJ
2408 fuel cap switch|er
240A EVAP leak detection pump heater|ouv
240D Alternative fuel leaks on the low-pressure side
240E Alternative fuel leaks on the high-pressure side
240F Exhaust gas recirculation (EGR) reacts too slowly
2410 fuel cap switch|lhi
2413 Exhaust gas recirculation (EGR) does not work correctly
2414x2 Oxygen sensor 1 of bank #1 does not get exhaust gas to measure
2416 Plugs of oxygen sensor 2 of bank 1 and oxygen sensor 3 of bank 1 are swapped
2417 Plugs of oxygen sensor 2 of bank 2 and oxygen sensor 3 of bank 2 are swapped
2418 EVAP switching valve|ou
241A Plugs of oxygen sensor 1 of bank 1 and oxygen sensor 2 of bank 1 are swapped
241B Plugs of oxygen sensor 1 of bank 2 and oxygen sensor 2 of bank 2 are swapped
241C Throttle of bank 2 is blocked by ice
241D Engine was shut down because its exhaust is not cleaned (SCR)
241E reductant heater coolant control valve|C
241F Cooler B of the exhaust gas recirculation (EGR) cools too little
2420 EVAP switching valve|v
2421 EVAP vent valve|OC
2423x2 HC adsorption catalyst of bank #1|g
2425 EGR cooling valve|ouv
2428x2 Exhaust gas of bank #1 is too hot
242A exhaust gas temperature sensor 3 of bank 1|erlhi
242F Particulate filter of bank 1 is full of ash
2430x2 secondary air flow sensor of bank #1|erlhi
243A Particulate filter of bank 2 is full of ash
243B Particulate filter of bank 2 is blocked and the engine power is limited
243C Particulate filter of bank 2 burns clean too often
243D Particulate filter of bank 2 takes too long to burn clean
243E Particulate filter of bank 2 was not burned clean
243F Particulate filter of bank 2 holds far too much soot
2440x2 secondary air valve of bank #1|OC
2444x2 secondary air pump of bank #1|10
2448x2 Secondary air injection of bank #1 gives too much air
244A Pressure difference over the particulate filter of bank 1 is too low
244B Pressure difference over the particulate filter of bank 1 is too high
244C Exhaust gas of bank 1 is too cold to burn the particulate filter clean
244D Exhaust gas of bank 1 is too hot to burn the particulate filter clean
244E Exhaust gas of bank 2 is too cold to burn the particulate filter clean
244F Exhaust gas of bank 2 is too hot to burn the particulate filter clean
2450 EVAP switching valve|8C
2452 particulate filter pressure sensor A|erlhi
2457 Cooler A of the exhaust gas recirculation (EGR) cools too little
2458 Particulate filter of bank 1 takes too long to burn clean
2459 Particulate filter of bank 1 burns clean too often
245A EGR cooler bypass of bank 1|oquv
245E particulate filter pressure sensor B|erlhi
2463 Particulate filter of bank 1 is full of soot
2464 Pressure difference over the particulate filter of bank 2 is too low
2465 Pressure difference over the particulate filter of bank 2 is too high
2466 exhaust gas temperature sensor 3 of bank 2|erlhi
246B Particulate filter cannot burn clean the way the car is driven
246C Particulate filter of bank 1 is blocked and the engine power is limited
246D particulate filter pressure sensors A and B|=
246Ex2 exhaust gas temperature sensor 4 of bank #1|erlhi
2478x4 Exhaust gas temperature at sensor #1 of bank 1 is out of its range
247Cx4 Exhaust gas temperature at sensor #1 of bank 2 is out of its range
2480x2 exhaust gas temperature sensor 5 of bank #1|wlhri
248Ax2 reductant heater #A|YZ
248E EGR cooler bypass of bank 2|oquv
2492x2 EGR cooler bypass position sensor of bank #1|emlhi
249C Closed-loop control of the reductant injection starts too late
249D Control of the reductant injection is at its limit and the flow stays too low
249E Control of the reductant injection is at its limit and the flow stays too high
249F Closed-loop control of the particulate filter cleaning starts too late
24A0 Control of the particulate filter cleaning is at its limit and the temperature stays too low
24A1 Control of the particulate filter cleaning is at its limit and the temperature stays too high
24A2 Particulate filter of bank 1 was not burned clean
24A3 Particulate filter of bank 2 is full of soot
24A4 Particulate filter of bank 1 holds far too much soot
24A5x2 EGR cooler bypass of bank #1|O
24A7 EGR cooler coolant pump|o9uv1YZ
24AE soot sensor|erlhi
24B3 soot sensor heater|oquv
24B7 Heater of the soot sensor has the wrong resistance
24B8 EVAP leak detection pump pressure sensor|erlhi
24BD EVAP leak detection pump switching valve|ouv19
24C2x2 Several exhaust gas temperature sensors of bank #1 disagree
24C4x2 EGR cooler bypass position sensor of bank #1|B
24C6 temperature signal of the soot sensor|erlhi
24CB reductant tank cap switch|erlhi
24D0 soot sensor|y
24D1 Soot sensor was not burned clean
24D2x2 reductant heater #A|F
24D4 EGR cooler coolant pump|F
24D5 EVAP pressure sensor B|erlhi
24DA Soot sensor does not get exhaust gas to measure (bank 1)
24DB reductant purge control valve B|wpLHOC
24E1 NH3 sensor|erlhi
24E6 NH3 sensor heater|wLHR
24EA NH3 sensor|syz
24ED NH3 sensor has lost its calibration
24EE NH3 sensor processor|p
24EF Wake-up line of the control unit has an electrical fault or a broken wire
24F0 Wake-up line of the control unit has too low a voltage
24F1 Wake-up line of the control unit has too high a voltage
24F2 EGR temperature and intercooler temperature|=
24F3 reductant tank temperature and fuel temperature|=
24F4x2 NOx sensor #1 of bank 1 reacts late to falling values
24F6 exhaust fuel air purge valve|OCcquv
24FC soot sensor heater|D
24FD particulate filter A|!
24FE SCR catalyst system|!
24FF reductant|^
2500 alternator lamp line (L)|LH
2502 Charging voltage of the alternator has a fault
2503 Charging voltage of the alternator is too low
2504 Charging voltage of the alternator is too high
2505 power feed of the engine control unit|f~-+I
250A engine oil level sensor|erlhi
250F engine oil level|-
2510 main relay of the engine control unit|XJ
2512 request line of the event data recorder|wLH
2515 refrigerant pressure sensor B|erlh
2519 request signal A of the air conditioning|e
251A power take-off switch|wlh
251D engine stop line of the power take-off|wLH
2520 request signal A of the air conditioning|lh
2522 request signal B of the air conditioning|elh
2525 vacuum reservoir pressure sensor|erlhi
252A engine oil quality sensor|erlhi
252F engine oil level|+
2530 ignition switch position "run"|eLH
2533 ignition switch position "on/start"|eLH
2536 ignition switch position "accessory"|eLH
2539 low pressure fuel system sensor|e
253A power take-off|WXYZJ
253F Engine oil is worn out
2540 low pressure fuel system sensor|rlhi
2544 torque management request input signal A|fmlh
2548 torque management request input signal B|fm
254A speed switch 1 of the power take-off|wmlhi
254F engine hood switch|e
2550 torque management request input signal B|lh
2552 throttle or fuel cut-off A|eRLH
2556 coolant level switch|erlh
255A speed switch 2 of the power take-off|wmlhi
255F request signal A of the air conditioning|r
2560 coolant level|-
2561 air conditioning control unit|G
2562 position sensor A of the boost pressure control|erlhi
2567 direct ozone reduction catalyst temperature sensor|erl
256A engine idle speed selector switch|wmlhi
256F request signal B of the air conditioning|r
2570 direct ozone reduction catalyst temperature sensor|hi
2572 direct ozone reduction catalyst deterioration sensor|erlhi
2577 direct ozone reduction catalyst|g
2578 turbo/supercharger speed sensor A|er
257A vacuum reservoir valve|ouv
257D engine hood switch|rlh
2580 turbo/supercharger speed sensor A|lhi
2583 Distance sensor of the cruise control has a fault
2584 fuel additive control unit|G
2585 Fuel additive control unit requests its warning lamp
2586 position sensor B of the boost pressure control|erlh
258A vacuum pump A|oquv
258E power take-off switch|m
258F torque management request output signal|f
2590 position sensor B of the boost pressure control|i
2591 Left distance sensor of the cruise control has a fault
2592 Right distance sensor of the cruise control has a fault
2593 turbocharger speed sensor B|erlhi
2598 Position sensor A of the boost pressure control is stuck at a low value
2599 Position sensor A of the boost pressure control is stuck at a high value
259A Position sensor B of the boost pressure control is stuck at a low value
259B Position sensor B of the boost pressure control is stuck at a high value
259Cx2 Closed-loop control of the boost pressure #A starts too late
259E Boost control of turbocharger A is at its lower limit
259F Boost control of turbocharger A is at its upper limit
25A0 Boost control of turbocharger B is at its lower limit
25A1 Boost control of turbocharger B is at its upper limit
25A2 brake system control unit A|G
25A3 Engine hood is open
25A4 fuel mode select switch|emlhi
25A9 piston cooling oil valve|ouv91
25AE piston cooling oil pressure|-
25AF coolant temperature control unit|G
25B0x2 fuel level sensor #A|S
25B2 fuel level sensor A or B|S
25B3x2 wastegate #A|OC
25B7 auxiliary ignition switch position "on/start"|eLH
25BA regeneration control switch|wlh
25BD Engine was shut down because it got fuel from elsewhere
25BE shut-off of the alternative fuel|ovu
25C1 shut-off signal of the alternative fuel|ehl
25C4 brake booster temperature sensor A|erlhi
25C9 brake system control unit B|G
25CAx2 park lock of the intake camshaft adjuster of bank #1|ouv
25D0x2 park lock of the exhaust camshaft adjuster of bank #1|ouv
25D6 Bypass valve A of the exhaust heat exchanger does not find its end stops
25D7 fuel level sensor C|emlhiS
25DD Camshaft A (intake) of bank 1 does not leave its locked position
25DE Camshaft A (intake) of bank 1 does not reach its locked position
25DF position of camshaft A (intake) of bank 1|P
25E0 Camshaft A (intake) of bank 2 does not leave its locked position
25E1 Camshaft A (intake) of bank 2 does not reach its locked position
25E2 position of camshaft A (intake) of bank 2|P
25E3 Camshaft B (exhaust) of bank 1 does not leave its locked position
25E4 Camshaft B (exhaust) of bank 1 does not reach its locked position
25E5 position of camshaft B (exhaust) of bank 1|P
25E6 Camshaft B (exhaust) of bank 2 does not leave its locked position
25E7 Camshaft B (exhaust) of bank 2 does not reach its locked position
25E8 position of camshaft B (exhaust) of bank 2|P
25E9 supercharger disconnect clutch|OCRLH
25EE vacuum pump B|oquv
25F2 boost pressure sensor C|erlh
25F6 Secondary air injection B has a fault
25F7 Secondary air injection B has the wrong flow
25F8 boost bypass valve C|cuvqM^
25FE Disconnect clutch of the supercharger has a fault
25FF electrical system voltage stabilizer control unit|p
2600 coolant pump A|o9uv
2604 intake air heater A|R
2605 intake air heater B|wRLH
2609 intake air heater system|p
260A power take-off|ouv
260D lamp of the power take-off|c
260E particulate filter regeneration lamp|c
260F EVAP monitoring processor|p
2610 engine-off timer of the engine control unit|p
2611 refrigerant valve A of the air conditioning|ouv
2614 position signal output of camshaft A (intake) of bank 1|wLH
2617 crankshaft position signal output|wLH
261A coolant pump B|o9uv1
261F coolant pump A|1
2620 throttle position output|wLH
2623 injector control pressure regulator|wLH
2626 trim resistor line of oxygen sensor 1 of bank 1|wLH
2629 trim resistor line of oxygen sensor 1 of bank 2|w
262A Small first injections have not been learned
262B power-off timer of the control unit|p
262C reference voltage G of the sensors|w-+~
2630 trim resistor line of oxygen sensor 1 of bank 2|LH
2632 fuel pump B|ouv
2635x2 Fuel pump #A gives too little fuel
2637 torque management feedback signal A|fml
263A malfunction indicator lamp|uv
263C glow plug control driver|p
263D reductant heater driver|p
263Ex2 glow plug control unit #1|^
2640 torque management feedback signal A|h
2641 torque management feedback signal B|fmlh
2645 rocker arm actuator A of bank 1|o
2646 system of rocker arm actuator A of bank 1|91
2648 rocker arm actuator A of bank 1|uv
264A position sensor of rocker arm actuator A of bank 1|erlhi
264F Engine serial number in the control unit is missing or wrong
2650 rocker arm actuator B of bank 1|o
2651 system of rocker arm actuator B of bank 1|91
2653 rocker arm actuator B of bank 1|uv
2655 rocker arm actuator A of bank 2|o
2656 system of rocker arm actuator A of bank 2|91
2658 rocker arm actuator A of bank 2|uv
265A position sensor of rocker arm actuator B of bank 1|erlhi
265F variable air conditioning compressor|q
2660 rocker arm actuator B of bank 2|o
2661 system of rocker arm actuator B of bank 2|91
2663 rocker arm actuator B of bank 2|uv
2665 fuel shutoff valve B|ouv
2668 fuel mode indicator lamp|c
2669 actuator supply voltage B|w
266A position sensor of rocker arm actuator A of bank 2|erlhi
266F refrigerant valve A of the air conditioning|D
2670 actuator supply voltage B|-+
2672 Timing of the injection pump is off
2673 Timing of the injection pump has not been learned
2674 Fuel quantity of the injection pump has not been learned
2675 flap of the air filter inlet|ouv
2678 coolant degassing valve|ou
267A position sensor of rocker arm actuator B of bank 2|erlhi
267F temperature sensor A in the control unit|i
2680 coolant degassing valve|v
2681 engine coolant bypass valve A|ouv
2684 actuator supply voltage C|w-+
2687 fuel supply heater|ouv
268A Injectors are not coded to the engine control unit
268B High-pressure fuel pump is not coded to the engine control unit
268Cx10 injector of cylinder #1|k
2696 Injector data does not fit
2697 exhaust fuel injector A|wpLH
269B exhaust treatment glow plug|oPuvwpLH
26A3 engine coolant bypass valve A|p
26A4 engine coolant bypass valve A position sensor|erlhi
26A9 Engine coolant bypass valve A does not find its lower stop
26AA Engine coolant bypass valve A does not find its upper stop
26AB engine coolant bypass valve A|O
26AC engine coolant bypass valve B|ouvOp
26B1x2 engine coolant bypass valve #A|C
26B3x2 fuel shutoff valve #A|91
26B7x2 engine coolant bypass valve #C|ouvOpC
26C3 Control unit fails its internal check of the gear selector sensor
26C4 Control unit fails its internal check of the clutch pedal
26C5 exhaust flow control valve A|ouv
26C8x2 chassis control unit #1|G
26CA main coolant pump|o9uvd
26CF main coolant pump control unit|x
26D0 main coolant pump control unit system voltage|-+
26D2 main coolant pump control unit|^
26D3 main coolant pump|syz
26D6 main coolant pump clutch|o91uv
26DB engine sound control A|wLHR
26DF sensor power supply D|wLH
26E2 fuel mode indicator lamp|uv
26E4 starter relay B|eLH
26E7 actuator supply voltage D|w-+
26EA fuel pump control unit B|f
26EB alternative fuel control unit|x
26EC engine sound control B|wLHR
26F0x2 starter relay #A|10
26F4 coolant pump C|ouvsT
26F9 coolant pump C control unit|^
26FA coolant pump C|d
26FBx2 EGR cooler bypass of bank #1|C
26FD built-in control unit of the air conditioning compressor|p
26FE exhaust flow control valve A|P
26FF Engine control unit finds no throttle signal to set itself up of bank 2
)";

} // namespace overwatch::vehicles
