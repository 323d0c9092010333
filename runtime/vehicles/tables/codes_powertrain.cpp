#include "runtime/vehicles/tables/codes.hpp"

namespace overwatch::vehicles {

// P2A to P2E: all of the powertrain, since the other ranges are full.
const std::string_view powertrain_codes = R"(
2A00x3 oxygen sensor #1 of bank 1|r
2A03x3 oxygen sensor #1 of bank 2|r
2A06x3 Oxygen sensor #1 of bank 1 sends a negative voltage
2A09 Oxygen sensor 1 of bank 2 sends a negative voltage
2A0A intake manifold pressure sensor B|erlhi
2A0F fuel supply heater|p
2A10x2 Oxygen sensor #2 of bank 2 sends a negative voltage
2A12 Fuel metering C of the injection pump has an electrical fault
2A13 Fuel metering C of the injection pump does not work correctly
2A14 Fuel metering C of the injection pump has too low a voltage
2A15 Fuel metering C of the injection pump has too high a voltage
2A16 Fuel metering D of the injection pump has an electrical fault
2A17 Fuel metering D of the injection pump does not work correctly
2A18 Fuel metering D of the injection pump has too low a voltage
2A19 Fuel metering D of the injection pump has too high a voltage
2A1A Fuel metering E of the injection pump has an electrical fault
2A1B Fuel metering E of the injection pump does not work correctly
2A1C Fuel metering E of the injection pump has too low a voltage
2A1D Fuel metering E of the injection pump has too high a voltage
2A1E Fuel metering F of the injection pump has an electrical fault
2A1F Fuel metering F of the injection pump does not work correctly
2A20 Fuel metering F of the injection pump has too low a voltage
2A21 Fuel metering F of the injection pump has too high a voltage
2A22x4 alternative fuel tank shutoff valve #B|o9uv
2A32 main relay of the alternative fuel control unit|ouvFYZ
2A38 positive current line of oxygen sensor 3 of bank 1|ouv
2A3B negative current line of oxygen sensor 3 of bank 1|ouv
2A3E Alternative fuel supply does not deliver the expected amount
2A3F Engine changes to alternative fuel too late
2A40 Injector for alternative fuel leaks into the rail
2A41x2 alternative fuel tank #B pressure sensor|emlhi
2A4B alternative fuel temperature sensor|emlhi
2A50x3 alternative fuel vaporizer #A outlet temperature sensor|emlhi
2A5Fx2 alternative fuel tank #B level sensor|emlhi
2A69 alternative fuel rail pressure regulator inlet pressure sensor|emlhi
2A6E alternative fuel rail pressure regulator inlet pressure|-+
2A70 alternative fuel hydraulic fuel pump select valve|cPuvj
2A75 alternative fuel hydraulic pump pressure sensor|emlhi
2A7A alternative fuel hydraulic pressure sensor|emlhi
2A7Fx3 alternative fuel pump #A compression stroke valve|oquv
2A8Bx3 alternative fuel vaporizer #A|p
2A8Ex3 alternative fuel pump #A|p
2A91 alternative fuel tank select valve A|oPuv
2A95x2 alternative fuel tank select valve #B|oquv
2A9D Alternative fuel has a small leak on the high-pressure side
2A9E alternative fuel return line valve|oquv
2AA2 Too little alternative fuel flows back
2AA3 Too little exhaust gas is returned after a cold start (EGR B)
2AA4 Too much exhaust gas is returned after a cold start (EGR B)
2AA5x2 EGR cooler bypass of bank #1|D
2AA7 engine coolant bypass valve B position sensor|erlhi
2AAC diesel fuel presence sensor|erlh
2AB0 soot sensor processor|p
2AB1 catalyst heater control unit|ps
2AB3x2 Intake manifold flap of bank #1 is stuck open after a cold start
2AB5x2 Intake manifold flap of bank #1 is stuck closed after a cold start
2AB7x2 wastegate position sensor #A|elh
2ABDx2 wastegate actuator #A|D
2ABFx2 reference voltage of the intake air oxygen sensor of bank #1|w~-+
2AC7 coolant temperature sensor B of the intercooler|erlhi
2ACC reductant temperature sensor B|erlhi
2AD1 Throttle or pedal position sensors C and G disagree
2AD2 Throttle or pedal position sensors B and G disagree
2AD3 Throttle or pedal position sensors A and G disagree
2AD4 intermediate system voltage|-+
2AD6 reductant pump motor position sensor|erlh
2ADA reductant tank temperature sensor B|rlhie
2ADF Air intake of bank 2 leaks
2AE0 trim resistor line of the intake air oxygen sensor of bank 1|3LH
2AE3 pump current line of the intake air oxygen sensor of bank 1|3LH
2AE6 Negative current line of the intake air oxygen sensor of bank 1 has an open in its control circuit
2AE7 negative current line of the intake air oxygen sensor of bank 1|uv
2AE9 trim resistor line of the intake air oxygen sensor of bank 2|3LH
2AEC pump current line of the intake air oxygen sensor of bank 2|3LH
2AEF Negative current line of the intake air oxygen sensor of bank 2 has an open in its control circuit
2AF0 negative current line of the intake air oxygen sensor of bank 2|uv
2AF2x2 starter relay #C|ouv10
2AFC coolant temperature sensor 4|erlh
2B00x8 injection pulse of cylinder #1|~
2B08x8 Injection pulse of cylinder #1 is implausible after a cold start
2B10x8 injection pulse offset of cylinder #1|NB
2B20x2 power electronics coolant temperature sensor #B|erlh
2B28 coolant pump A of the high-voltage battery|pd
2B2A power electronics coolant pump A|d
2B2B coolant temperature sensor 5|erlh
2B2Fx2 cooling fan #1|91
2B33x2 lift changer B of camshaft A (intake) of bank #1|ouv
2B39x2 lift changer B of camshaft B (exhaust) of bank #1|ouv
2B3Fx2 position sensor B of the adjuster of camshaft A (intake) of bank #1|emlh
2B47x2 position sensor B of the adjuster of camshaft B (exhaust) of bank #1|emlh
2B4Fx2 lift changer B of camshaft A (intake) of bank #1|9
2B51x2 lift changer B of camshaft B (exhaust) of bank #1|9
2B53x2 lift changer B of camshaft A (intake) of bank #1|1
2B55x2 lift changer B of camshaft B (exhaust) of bank #1|1
2B57 Camshafts are not adjusted because the oil pressure is too low
2B58 coolant flow valve motor|>
2B59 coolant flow valve|ouvy
2B5D coolant flow valve position sensor|elhr
2B61 coolant flow valve|C
2B62 coolant pump B|sT
2B64 coolant pump B control unit|^
2B65 coolant pump B|d
2B66 coolant pump D|ouvsT
2B6B coolant pump D control unit|^
2B6C coolant pump D|d
2B6D coolant flow valve position sensor|i
2B6E temperature sensor of turbo/supercharger A|elhr
2B72x2 coolant heater #A|ouvq
2B7A EVAP pressure sensor C|erlhi
2B7Fx2 Control unit of boost pressure control #A is not calibrated
2B81x2 wastegate position sensor #A|r
2B83 coolant pump A of the intercooler|da
2B85 main coolant pump|a
2B86 coolant pump A|da
2B88 intake air oxygen sensor of bank 1|elh
2B8B heater of the intake air oxygen sensor of bank 1|oquv
2B8F temperature sensor of turbo/supercharger B|elhr
2B93x2 wastegate position sensor #A|B
2B95 Injection pulse is implausible after a cold start
2B96 injection pulse|~
2B97 exhaust pressure control valve A position|B
2B98 exhaust pressure control valve A|yD
2B9A reductant quality sensor|i
2B9B Soot sensor cannot be burned clean the way the car is driven
2B9C coolant pump A|Ts
2B9E coolant pump A control unit|^
2B9Fx3 coolant pump #B|a
2BA2 main coolant pump|T
2BA3 starter generator|M
2BA4 Exhaust gas before the catalytic converter is out of specification
2BA5 Exhaust gas before the particulate filter is out of specification
2BA6 Exhaust has too much NOx, and the SCR catalyst is the cause
2BA7 Exhaust has too much NOx, and the reductant tank is empty
2BA8 Exhaust has too much NOx, and the reductant injection was interrupted
2BA9 Exhaust has too much NOx, and the reductant is bad
2BAA Exhaust has too much NOx, and too little reductant is used
2BAB Exhaust has too much NOx, and the exhaust gas recirculation (EGR) has the wrong flow
2BAC Exhaust has too much NOx, and the exhaust gas recirculation (EGR) is switched off
2BAD Exhaust has too much NOx, and the cause is not known
2BAE Exhaust has too much NOx, and its monitoring has a fault
2BAF Engine is limited until its exhaust is cleaned again (NOx)
2BB0 alternative fuel consumption|-+
2BB2 Tank of alternative fuel is empty
2BB3 secondary circuit of the fuel pump|R
2BB4x2 coolant temperature sensor #4|i
2BB6 coolant temperature sensor 6|erlhi
2BBB position sensor of boost bypass valve A|elh
2BBE position of boost bypass valve A|B
2BBF boost bypass valve A|yD
2BC1 coolant pump A of the intercooler|Ts
2BC3 coolant pump of the intercooler A control unit|^
2BC4 positive charging contactor B|eCOoquv
2BCB negative charging contactor B|eCOoquv
2BD2x2 Exhaust treatment #A leaks
2BD4 motor electronics coolant pump C|ouvP
2BD8x2 motor electronics coolant temperature sensor #B|erlh
2BE0 coolant level sensor of the high-voltage battery|wmlh
2BE4 current sensor C of the high-voltage battery|erlh
2BE8 Precharge contactor B of the high-voltage battery has an open in its control circuit
2BE9 precharge contactor B of the high-voltage battery|quv
2BEC Fuel mixture of system A of bank 1 is too lean
2BED Fuel mixture of system A of bank 1 is too rich
2BEE Fuel mixture of system A of bank 2 is too lean
2BEF Fuel mixture of system A of bank 2 is too rich
2BF0 Fuel mixture of system B of bank 1 is too lean
2BF1 Fuel mixture of system B of bank 1 is too rich
2BF2 Fuel mixture of system B of bank 2 is too lean
2BF3 Fuel mixture of system B of bank 2 is too rich
2BF4 exhaust flow control valve A position|eRLH
2BF8 exhaust flow control valve B|ouvP
2BFC exhaust flow control valve B position|eRLH
2C00 fuel pressure regulator C|p
2C01 fuel pressure regulator D|pouv
2C05x3 position sensor #A of the lift changer of camshaft A (intake) of bank 1|emlh
2C11 reductant pump A current|-
2C12x3 position sensor #A of the lift changer of camshaft B (exhaust) of bank 1|emlh
2C1E Fuel pressure regulator A does not work correctly after a cold start
2C1F Fuel pressure regulator A cannot keep the pressure after a cold start, which is too low
2C20 Fuel pressure regulator A cannot keep the pressure after a cold start, which is too high
2C21 engine oil temperature sensors A and B|=
2C22 position sensor of bypass valve A of the exhaust heat exchanger|emlh
2C26 fuel injector group B|syz
2C29 boost bypass valve B|S
2C2A position sensor of boost bypass valve B|wlh
2C2D position of boost bypass valve B|B
2C2E boost bypass valve B|yD
2C30x2 Fuse #A of the ignition coils has blown
2C32 crankcase pressure sensor B|erlhi
2C37 Main coolant pump does not work correctly after a cold start
2C38 cylinder head temperature sensor B|emlhi
2C3D cylinder head temperature sensors A and B|=
2C3E cooling fan 4|cuv
2C41x2 cooling fan #3|9
2C43 battery isolation or voltage stabilization|cquvj
2C48x2 coolant pump #C|9
2C4A clutch actuator position sensor|erlhi
2C4F clutch actuator|p
2C50 clutch pedal position sensor A and clutch actuator position sensor|=
2C51 fuel level sensors A and B|=
2C52 Learned offset of injector B of cylinder 1 is at its lower limit
2C53 Learned offset of injector B of cylinder 1 is at its upper limit
2C54 Learned offset of injector B of cylinder 2 is at its lower limit
2C55 Learned offset of injector B of cylinder 2 is at its upper limit
2C56 Learned offset of injector B of cylinder 3 is at its lower limit
2C57 Learned offset of injector B of cylinder 3 is at its upper limit
2C58 Learned offset of injector B of cylinder 4 is at its lower limit
2C59 Learned offset of injector B of cylinder 4 is at its upper limit
2C5A Learned offset of injector B of cylinder 5 is at its lower limit
2C5B Learned offset of injector B of cylinder 5 is at its upper limit
2C5C Learned offset of injector B of cylinder 6 is at its lower limit
2C5D Learned offset of injector B of cylinder 6 is at its upper limit
2C5E Learned offset of injector B of cylinder 7 is at its lower limit
2C5F Learned offset of injector B of cylinder 7 is at its upper limit
2C60 Learned offset of injector B of cylinder 8 is at its lower limit
2C61 Learned offset of injector B of cylinder 8 is at its upper limit
2C62 trim resistor line of oxygen sensor 3 of bank 1|wLH
2C65 Oxygen sensor 3 of bank 1 sends implausible values while the car slows down
2C66 power electronics coolant pump A|abT
2C69 drive motor A phase X current|~
2C6A drive motor A phase X|<>
2C6C drive motor A phase Y current|~
2C6D drive motor A phase Y|<>
2C6F drive motor A phase Z current|~
2C70 drive motor A phase Z|<>
2C72 power electronics cooling system|p
2C73 grille shutter C|1q
2C75 control unit C of the grille shutter|^
2C76 grille shutter D|1q
2C78 control unit D of the grille shutter|^
2C79 NOx adsorber is full of sulfur
2C7A SCR catalyst 2 of bank 1|g
2C7B turbocharger turbine inlet valve|Py
2C7D Motor of the turbine inlet valve draws too much current
2C7E turbocharger turbine inlet valve motor driver|^
2C7F turbocharger turbine inlet valve position sensor|B
2C80 secondary air pump of bank 1|b^s
2C83 Transmission shifts too fast after a cold start
2C84 Transmission shifts too slowly after a cold start
2C85 High-voltage system has lost its insulation outside the battery
2C86 High-voltage system is losing its insulation inside the battery
2C87 High-voltage system is losing its insulation outside the battery
2C88 High-voltage system is losing its insulation
2C89 precharge current of the high-voltage battery|+
2C8Ax2 interface control unit #A of the high-voltage battery|p
2C8C DC/DC converter temperature sensor D|erlh
2C90x2 Hose #A of the crankcase ventilation has come off
2C92 contactor of the high-voltage battery|txyz
2C96 shut-off line of the high-voltage battery|wLH
2C99x2 throttle actuator #A|B
2C9Bx2 Wastegate actuator #A does not work correctly after a cold start
2C9D Fuel pressure regulator C cannot keep the pressure, which is too high
2C9E Fuel pressure regulator C cannot keep the pressure, which is too low
2C9F Fuel pressure regulator D cannot keep the pressure, which is too high
2CA0 Fuel pressure regulator D cannot keep the pressure, which is too low
2CA1 coolant pump of the intercooler|ZYX
2CA4 Plugs of particulate filter pressure sensors A and B are swapped
2CA5x2 DC/DC converter temperature sensor #E|elhr
2CAD coolant pump B of the intercooler|ouvpdaTs
2CB5 coolant pump of the intercooler B control unit|^
2CB6 boost system of turbo/supercharger B|p
2CB7 Turbo/supercharger B builds no boost pressure
2CB8 Boost pressure B is too high, with a mechanical cause
2CB9x2 cooling fan #2|ab
2CBD PCV heater B|ovup
2CC1 alternator voltage B|FXYZ
2CC5 generator inverter power supply B|wLH
2CC8 coolant pump speed sensor|emlh
2CCCx8 High-voltage battery #G is worn
2CD4 refrigerant pressure sensors A and B|=
2CD5 boost bypass valve C|S
2CD6 boost pressure sensor D|erlh
2CDA Vacuum insulation of alternative fuel tank A is worn
2CDBx6 Shut-off solenoid of the intake valves of cylinder #1 does not follow its control after a cold start
2CE1 intake air heater C|wRLH
2CE5x2 particulate filter pressure sensor #C|erlhi
2CEFx2 auxiliary thermostat #A|OC
2CF3 coolant pump A of the high-voltage battery|a
2CF4 coolant pump B of the high-voltage battery|sTda
2CF8 engine coolant bypass valve D|D
2CF9 belt tensioner of the starter generator|ouv
2CFC air conditioning clutch|cuvD
2D00 motor electronics coolant pump A|Tdas
2D04 motor electronics coolant pump A control unit|^
2D05 motor electronics coolant pump B|Tdas
2D09 motor electronics coolant pump B control unit|^
2D0A motor electronics coolant pump C|Tdas
2D0E motor electronics coolant pump C control unit|^
2D0F Fuel ignites too early in the engine
2D10 Fuel ignites too early in the engine and its power is limited
2D11x2 exhaust flow control valve #A position|N
2D13 exhaust flow control valve C|ouvP
2D17 exhaust flow control valve C position|eRLHN
2D1C Exhaust gas recirculation (EGR) A and B share the flow wrongly after a cold start
2D1D Reductant system has a small leak
2D1E Reductant system has a large leak
2D1F Reductant line is partly blocked
2D20 Reductant line is blocked
2D21 turbocharger interstage pressure sensor A|erlhi
2D26x2 coolant pump #E|9
2D28 Propulsion torque is implausible after a cold start
2D29 air conditioning compressor motor|T
2D2A power electronics coolant temperature sensors A and B|=
2D2B coolant temperature sensors A and B of the high-voltage battery|=
2D2C Several coolant temperature sensors disagree
2D2Dx2 Intake manifold flap of bank #1 does not work correctly after a cold start
2D2F Boost pressure of turbo/supercharger A is too low after a cold start
2D30 Boost pressure of turbo/supercharger A is too high after a cold start
2D31 intake manifold tuning valve of bank 1|BD
2D33 wireless battery charger control unit processor|p
2D34 wireless battery charger|q
2D35 wireless battery charger safety interlock|R
2D36 wireless battery charger output voltage|~
2D37 wireless battery charger input|r
2D38 heater of the high-voltage battery|p
2D39 High-voltage battery was disconnected for safety
2D3A High-voltage system was shut down for safety
2D3B Discharge circuit of the high-voltage system has a fault
2D3C Drive motor does not work correctly after a cold start
2D3D Drive motor inverter torque is implausible after a cold start
2D3E High-voltage battery does not work correctly after a cold start
2D3Fx2 cooling system #B of the high-voltage battery|p
2D41 air conditioning compressor motor voltage B|~-+
2D44 air conditioning compressor motor|p
2D45 reductant temperature|-
2D46x11 high-voltage battery pack #B|^
2D51 air assisted injector|c
2D52 coolant temperature sensor C of the high-voltage battery|erlhi
2D57 alternator B|qM^
2D5A reductant level sensors A and B|=
2D5B positive charging contactor C|eCOoquv
2D62 negative charging contactor C|eCOoquv
2D69 positive charging contactor D|eCOoquv
2D70 negative charging contactor D|eCOoquv
2D77 battery charger control unit B|p
2D78 battery charger control unit B processor|p
2D79 charging stop switch|ehlri
2D7E charging start switch|ehlri
2D83 battery charger B input current sensor|lhr
2D86 fuel temperature sensors A and B|=
2D87x2 cooling fan #1 control unit|^ps
2D8D engine disconnect clutch|M
2D8E engine oil pressure switch C|elhr
2D92x3 starter generator phase #X current sensor|h
2D95x3 starter generator phase #X current sensor|l
2D98x3 starter generator phase #X current|I
2D9Bx3 starter generator phase #U current|I
2D9E voltage of the high-voltage system|-+
2DA0 high-voltage system|p
2DA1 gear shift control unit B|yz^
2DA4 coolant heater A internal control unit|p
2DA5 coolant heater A|s^
2DA7 coolant heater A control unit|x
2DA8x2 DC/AC converter control unit A switch #A|er
2DACx2 drive motor A temperature sensor #B|erlhi
2DB6 battery charger B cooling system|p
2DB7 safety interlock of battery charger B|wRLHI
2DBC lock sensor of charging plug B|erlhi
2DC1x3 starter generator phase #X current sensor|er
2DC7 starter generator excitation current|~
2DC8 starter generator excitation|<>
2DCA starter generator excitation current|I
2DCB starter generator phase X-Y-Z current sensor|%
2DCC starter generator position sensor|%
2DCD particulate filter B|!
2DCE charging pilot switch B|wmlhi01
2DD5 Injection B gives too little fuel
2DD6 Injection B gives too much fuel
2DD7 Injection B gives too little fuel after a cold start
2DD8 Injection B gives too much fuel after a cold start
2DD9 EVAP leak detection pump|q91
2DDC Injection C gives too little fuel
2DDD Injection C gives too much fuel
2DDE Injection D gives too little fuel
2DDF Injection D gives too much fuel
2DE0 Injection C gives too little fuel after a cold start
2DE1 Injection C gives too much fuel after a cold start
2DE2 Injection D gives too little fuel after a cold start
2DE3 Injection D gives too much fuel after a cold start
2DE4 drive motor A clutch|6
2DE5 Drive motor A clutch does not engage
2DE6 drive motor A clutch actuator|p
2DE7 Engine coolant bypass valve C does not work correctly after a cold start
2DE8 Engine coolant bypass valve D is stuck open after a cold start
2DE9 Main coolant pump runs too slowly after a cold start
2DEAx6 intake valve lift of cylinder #1|~
2DF0x2 intake valve lift of bank #1|~
2DF2 intake valve lift system|p
2DF3 engine disconnect clutch actuator position|N
2DF4 coolant pump E|ouvdaTs
2DFB coolant pump E control unit|^
2DFC Coolant of the high-voltage battery leaks
2DFD EVAP purge pump|p
2E00x4 gear lever position sensor #A|emlh
2E10 gear selection actuator position sensor|emlhi
2E15 intermediate shaft selection actuator position sensor|emlhi
2E1A drive motor A inverter voltage sensors A and B|=
2E1Bx3 drive motor A phase #X current sensor|erlh
2E27 drive motor A phase X-Y-Z current sensor|%
2E28 drive motor A excitation current sensor|mlh
2E2B drive motor A excitation current|+
2E2Cx2 battery charger #A unit|xyz
2E32 battery charger A unit forced shutdown voltage|~-+
2E35 enable line of battery charger B|wLHR
2E39 battery charger B fuse|f
2E3A battery charger B output voltage|~-
2E3C battery charger B output current|~
2E3D Output of battery charger B has a short
2E3E battery charger B unit forced shutdown voltage|~-+
2E41 power electronics coolant pump B|opuv
2E45 enable line of power electronics coolant pump B|e
2E46 power electronics coolant pump B|dabT
2E4A temperature sensor C of the charging plug|erlh
2E4E temperature C of the charging plug|+
2E4F temperature sensor D of the charging plug|erlh
2E53 temperature D of the charging plug|+
2E54 exhaust pressure sensor C|erlh
2E58 Several cylinders misfire at random on alternative fuel
2E59x8 Cylinder #1 misfires on alternative fuel
2E61 Engine misfires while the tank of alternative fuel is almost empty
2E62 engine coolant bypass valve E|ouvOpC
2E68 Fuel mixture of bank 1 is too lean while cylinders are shut off
2E69 Fuel mixture of bank 1 is too rich while cylinders are shut off
2E6A Fuel mixture of bank 2 is too lean while cylinders are shut off
2E6B Fuel mixture of bank 2 is too rich while cylinders are shut off
2E6C cell thickness of high-voltage battery A|f
2E6D cell thickness sensor of high-voltage battery A|hlr
2E70 cell thickness of high-voltage battery B|f
2E71 cell thickness sensor of high-voltage battery B|hlr
2E74 coolant temperature sensor D of the high-voltage battery|erlhi
2E79 power electronics coolant pump C|pb
2E7B drive motor A excitation current sensor|e
2E7C temperature sensor B in the control unit of the air conditioning compressor|emhli
2E81 Engine coolant bypass valve D is stuck closed after a cold start
2E82 Main coolant pump runs too fast after a cold start
2E83 Fuel rail pressure is implausible while the engine is off
2E84 battery charger B input voltage sensor|rlh
2E87 plug detection B|erlhi
2E8Cx2 battery charger B charge sequence signal #1|hl
2E90x2 battery charger #A|x
2E92 charge port door B open request switch wake-up|e
2E93 charge port door B open request switch|erlhi
2E98 charge port door B position sensor|erlhi
2E9D release of charge port door B|cquv
2EA1 exhaust gas temperature sensor 6 of bank 1|ehl
2EA5 exhaust gas temperature sensor 6 of bank 1|r
2EA6 turbocharger compressor outlet temperature sensor|e
2EA7 DC/AC converter A input voltage|-+
2EA9 DC/AC converter A|^
2EAA active radiator air flow control unit A|q^p
2EAD reductant metering unit 2|p
2EAE reductant injection valve 2 of bank 1|RC
2EB0 throttle valve intake air pressure sensor|elhr
2EB4 wireless battery charger safety interlock|w
2EB5 wireless battery charger input voltage|-+
2EB7 12 V battery has to be replaced
2EB9 reductant injection valve 2 of bank 2|R
2EBB crankcase temperature sensor|erhl
2EBF battery charging mode switch|S
2EC0 turbocharger compressor outlet temperature sensor|lhr
)";

// P34: cylinder shut-off.
const std::string_view cylinder_codes = R"(
3400 Cylinder shut-off of bank 1 has a fault
3401 shut-off solenoid of the intake valves of cylinder 1|oquv
3405 shut-off solenoid of the exhaust valves of cylinder 1|oquv
3409 shut-off solenoid of the intake valves of cylinder 2|o
340Ax2 shut-off solenoid of the intake valves of bank #1|c
340Cx2 shut-off solenoid of the exhaust valves of bank #1|c
3410 shut-off solenoid of the intake valves of cylinder 2|quv
3413 shut-off solenoid of the exhaust valves of cylinder 2|oquv
3417 shut-off solenoid of the intake valves of cylinder 3|oqu
341Ax2 shut-off solenoid of the intake valves of bank #1|q
341Cx2 shut-off solenoid of the exhaust valves of bank #1|q
3420 shut-off solenoid of the intake valves of cylinder 3|v
3421 shut-off solenoid of the exhaust valves of cylinder 3|oquv
3425 shut-off solenoid of the intake valves of cylinder 4|oquv
3429 shut-off solenoid of the exhaust valves of cylinder 4|o
3430 shut-off solenoid of the exhaust valves of cylinder 4|quv
3433 shut-off solenoid of the intake valves of cylinder 5|oquv
3437 shut-off solenoid of the exhaust valves of cylinder 5|oqu
3440 shut-off solenoid of the exhaust valves of cylinder 5|v
3441 shut-off solenoid of the intake valves of cylinder 6|oquv
3445 shut-off solenoid of the exhaust valves of cylinder 6|oquv
3449 shut-off solenoid of the intake valves of cylinder 7|o
3450 shut-off solenoid of the intake valves of cylinder 7|quv
3453 shut-off solenoid of the exhaust valves of cylinder 7|oquv
3457 shut-off solenoid of the intake valves of cylinder 8|oqu
3460 shut-off solenoid of the intake valves of cylinder 8|v
3461 shut-off solenoid of the exhaust valves of cylinder 8|oquv
3465 shut-off solenoid of the intake valves of cylinder 9|oquv
3469 shut-off solenoid of the exhaust valves of cylinder 9|o
3470 shut-off solenoid of the exhaust valves of cylinder 9|quv
3473 shut-off solenoid of the intake valves of cylinder 10|oquv
3477 shut-off solenoid of the exhaust valves of cylinder 10|oqu
3480 shut-off solenoid of the exhaust valves of cylinder 10|v
3481 shut-off solenoid of the intake valves of cylinder 11|oquv
3485 shut-off solenoid of the exhaust valves of cylinder 11|oquv
3489 shut-off solenoid of the intake valves of cylinder 12|o
3490 shut-off solenoid of the intake valves of cylinder 12|quv
3493 shut-off solenoid of the exhaust valves of cylinder 12|oquv
3497 Cylinder shut-off of bank 2 has a fault
3498x12 Intake valves of cylinder #1 are not shut off as they should be
34A4x2 temperature sensor of the adjuster of camshaft A (intake) of bank #1|emlh
34ACx2 position sensor A of the adjuster of camshaft A (intake) of bank #1|emlh
34B4x2 temperature sensor of the adjuster of camshaft B (exhaust) of bank #1|emlh
34BCx2 position sensor A of the adjuster of camshaft B (exhaust) of bank #1|emlh
34C4x2 adjuster of camshaft A (intake) of bank #1|D
34C6x2 adjuster of camshaft B (exhaust) of bank #1|D
34C8 camshaft position control unit|p
)";

} // namespace overwatch::vehicles
