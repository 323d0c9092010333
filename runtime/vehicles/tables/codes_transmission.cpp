#include "runtime/vehicles/tables/codes.hpp"

namespace overwatch::vehicles {

// P07 to P09: transmission, clutches and transfer case.
const std::string_view transmission_codes = R"(
0700 Transmission control has a fault and requests the warning lamp
0701 transmission control system|pe
0703 brake switch B|e
0704 clutch switch input|e
0705 Gear selector position sensor A has an electrical fault
0706 gear selector position sensor A|rlhi
070A transmission fluid level sensor|erlhi
070F transmission fluid level|-
0710 transmission fluid temperature sensor A|erlhi
0715 input/turbine shaft speed sensor A|erni
0719 brake switch B|l
071Ax2 transmission mode switch #A|elh
0720 output shaft speed sensor|erni
0724 brake switch B|h
0725 engine speed input|erni
0729 Gear 6 has the wrong ratio
072A Transmission is stuck in neutral
072B Transmission is stuck in reverse
072Cx4 Transmission is stuck in gear #1
0730 Transmission has the wrong gear ratio
0731x5 Gear #1 has the wrong ratio
0736 Reverse gear has the wrong ratio
0737 engine speed output of the transmission control unit|eLH
073Ax3 Transmission is stuck in gear #5
073D Transmission does not go into neutral
073E Transmission does not go into reverse
073F Transmission does not go into gear 1
0740 torque converter clutch|w91
0743 torque converter clutch circuit|e
0744 torque converter clutch|I
0745 pressure control solenoid A|f91eI
074Ax6 Transmission does not go into gear #2
0750x2 shift solenoid #A|f91eI
075A shift solenoid G|f91eI
075F transmission fluid level|+
0760x2 shift solenoid #C|f91eI
076A shift solenoid H|f91eI
076F Gear 7 has the wrong ratio
0770 shift solenoid E|f91eI
0775 pressure control solenoid B|f91eI
077A Output shaft speed sensor sends no direction
077B Output shaft speed sensor sends a wrong direction
077C output shaft speed sensor|lh
077E Several transmission fluid temperature sensors disagree
077F Reverse gear 2 has the wrong ratio
0780 Transmission does not shift correctly
0781 Transmission does not shift correctly from gear 1 to 2
0782 Transmission does not shift correctly from gear 2 to 3
0783 Transmission does not shift correctly from gear 3 to 4
0784 Transmission does not shift correctly from gear 4 to 5
0785x2 shift timing solenoid #A|fpLHI
078F transmission mode switch C|e
0790 Driving mode switch has an electrical fault
0791 intermediate shaft speed sensor A|erni
0795 pressure control solenoid C|f91eI
079Ax8 Transmission clutch or brake #A slips
07A2x8 transmission clutch or brake #A|91
07B2 transmission park position sensor A|wlh
07B5 Transmission park position sensor A sends an implausible or too low a value
07B6 Transmission park position sensor A sends an implausible or too high a value
07B7 transmission park position sensor A|i
07B8 transmission park position sensor B|wlh
07BB Transmission park position sensor B sends an implausible or too low a value
07BC Transmission park position sensor B sends an implausible or too high a value
07BD transmission park position sensor B|i
07BE transmission park position sensors A and B|=
07BFx3 input/turbine shaft speed sensor #A|lh
07C5x3 intermediate shaft speed sensor #A|lh
07CB transmission fluid thermostat|p
07CC transmission mode switch C|lh
07CEx3 transmission mode switch #D|elh
07D7 Transmission is stuck in gear 8
07D8 Transmission does not go into gear 8
07D9 Gear 8 has the wrong ratio
07DA Transmission does not shift correctly from gear 6 to 7
07DB Transmission does not shift correctly from gear 7 to 8
07DCx8 Transmission shifts wrongly out of gear #1
07E4 Transmission does not go into park
07E5 Transmission does not go into drive
07E6 Transmission is stuck in park
07E7 Transmission is stuck in drive
07E8 gear selector actuator A|wRLH
07EC gear selector button|eSrlh
07F1 input/turbine shaft speed sensor C|e
07F2 data line to the gear selector control unit|eLH
07F5 gear selector control unit system voltage|-
07F6x2 Gear #9 has the wrong ratio
07F8 Transmission is stuck in gear 9
07F9 Transmission does not go into gear 9
07FA Transmission shifts wrongly out of gear 9
07FB Transmission is stuck in gear 10
07FC Transmission does not go into gear 10
07FD Transmission shifts wrongly out of gear 10
07FE Transmission is stuck in a gear
07FF Transmission does not work correctly after a cold start
0800 Transfer case control has a fault and requests the warning lamp
0801 reverse lockout|o
0802 lamp request line of the transmission control|w
0803 upshift/skip shift solenoid|c
0804 upshift/skip shift lamp|c
0805 clutch position sensor A|erlhi
080A clutch position|N
080B upshift/skip shift solenoid|quv
0810 Clutch position differs from the commanded one
0811 Clutch A slips too much
0812 reverse input|e
0813 reverse output|e
0814 gear display|e
0815 upshift switch|e
0816 downshift switch|e
0817 starter lockout|w
0818 driveline disconnect switch input|e
0819 Shift switches and gear selector disagree
081A starter lockout|LH
081C park input|e
081D neutral input|e
081E Clutch B slips too much
081F Brake signal of the shift lock does not match the others
0820 Position sensor of the gear lever (both directions) has an electrical fault
0821x2 gear lever #X position sensor 1|e
0823x2 gear lever #X position sensor 1|i
0825 Switch in the gear lever has a fault
0826 up and down shift switch|elh
0829 Transmission does not shift correctly from gear 5 to 6
082Ax2 gear lever #X position sensor 1|rlh
0830x2 clutch pedal switch #A|elh
0836 four-wheel drive switch|erlh
083A transmission fluid pressure switch G|erlhi
083F clutch pedal switches A and B|=
0840x2 transmission fluid pressure switch #A|erlhi
084A transmission fluid pressure switch H|erlhi
084F park/neutral switch output|e
0850 park/neutral switch input|elh
0853 drive switch input|elh
0856 traction control input signal|fmlh
085A data line to gear shift control unit B|eLH
085Dx2 gear shift control unit #A|p
085F up and down shift switch|r
0860 data line to gear shift control unit A|eLH
0863 data line to the transmission control unit|eRLH
0867 Transmission fluid pressure has a fault
0868 transmission fluid pressure|-+
086A neutral position sensor A|wmlhiN
0870x2 transmission fluid pressure switch #C|erlhi
087A clutch position sensor B|erlhi
0880 power feed of the transmission control unit|f~-+I
0885 main relay of the transmission control unit|ouvFX
088A Transmission fluid filter is worn
088B Transmission fluid filter is worn out
088C reverse lockout|uv
088E Planetary gear set has failed
0890 main relay of the transmission control unit|YZJ
0893 Several gears are engaged at once
0894 Transmission slips
0895 Transmission shifts too fast
0896 Transmission shifts too slowly
0897 Transmission fluid is worn out
0898 lamp request line of the transmission control|LH
089Ax2 gear lever #X position sensor 2|erlhi
08A4x2 gear lever #X position sensors 1 and 2|=
08A6 Several position sensors of the gear lever disagree
08A7 clutch pedal position sensor A|wrlhiN
08AD neutral position sensor B|wrlhi
08B2 neutral position sensors A and B|=
08B3 neutral position sensor B|N
08B4 clutch pedal position sensor B|wrlhi
08B9 clutch pedal position sensors A and B|=
08BAx2 pressure control solenoid #L|f91eIoquv
08CCx3 shift solenoid #J|f91eIquvo
08E7 enable line of drive motor A clutch|eLH
08EA drive motor A clutch pawl position|eLHp
0900 clutch A actuator|oquv
0904 gate select position A|eRLHI
0909 Gate select differs from the commanded one
090A clutch B actuator|oquv
0910 gate select actuator|wRLH
0914 gear shift position A|eRLHI
0919 Gear shift position differs from the commanded one
091A gear shift position B|eRLH
0920 gear shift forward actuator|wRLH
0924 gear shift reverse actuator|wRLH
0928 gear shift lock solenoid/actuator A|oq
092A gear shift lock solenoid/actuator B|oquv
0930 gear shift lock solenoid/actuator A|uv
0932 hydraulic pressure sensor|emlhi
0937 hydraulic oil temperature sensor|eml
093A hydraulic accumulator solenoid|wLHp
0940 hydraulic oil temperature sensor|hi
0942 Hydraulic pressure unit has a fault
0943 Hydraulic pressure unit switches on too often
0944 Hydraulic pressure unit loses pressure
0945 relay of the hydraulic pump|wRLH
0949 Automated gearbox has not finished learning
094A hydraulic pump driver|p
094B hydraulic pump|19^t
0950 automated gearbox|cquvj
0955 mode signal of the automated gearbox|erlhi
095A gear shift position C|eRLH
0960x2 pressure control solenoid #A|oquv
0968 pressure control solenoid C|oq
0970 pressure control solenoid C|uv
0972x2 shift solenoid #A|quv
0978 shift solenoid C|qu
097Ax6 shift solenoid #A|o
0980 shift solenoid C|v
0981x2 shift solenoid #D|quv
0987 transmission fluid pressure switch E|erl
0990 transmission fluid pressure switch E|hi
0992 transmission fluid pressure switch F|erlhi
0997x3 shift solenoid #F|quv
09A0x2 shift solenoid #G|o
09A2x2 gate select position #B|eRLH
)";

// P27 and P28: more of the same.
const std::string_view more_transmission_codes = R"(
2700x6 apply time of transmission clutch or brake #A|p
2706 shift solenoid F|f91e
270Ax6 transmission clutch or brake #A|^
2710 shift solenoid F|I
2711 Gear has jumped out
2712 Hydraulic power unit leaks
2713 pressure control solenoid D|f91eIoq
271Ax2 park pawl position sensor #A|lh
271E Transmission does not work correctly
271F position of the electronic gear shift|N
2720 pressure control solenoid D|uv
2722 pressure control solenoid E|f91eIoqu
272A gear selector motor|c>
272C park pawl motor|c>
2730 pressure control solenoid E|v
2731 pressure control solenoid F|f91eIoquv
273Ax2 apply time of transmission clutch or brake #G|p
273C gear shift control unit A|yz^
273F transmission fluid temperature sensor B|^erlhi
2745 intermediate shaft speed sensor B|erni
2749 intermediate shaft speed sensor C|e
274A transmission fluid temperature sensor C|erlhi^
2750 intermediate shaft speed sensor C|rni
2753 transmission fluid cooler|ouv
2756 pressure solenoid of the torque converter clutch|f91
2759 pressure solenoid of the torque converter clutch control circuit|e
275A transmission fluid temperature sensor D|erlhi^
2760 pressure solenoid of the torque converter clutch|joqvu
2765 input/turbine shaft speed sensor B|erni
2769 torque converter clutch|L
276A electric transmission fluid pump B motor|tyz
276D electric transmission fluid pump B motor current|~
276E electric transmission fluid pump B motor|<>
2770 torque converter clutch|H
2771 low range switch|erlh
2775 upshift switch|rlhi
2779 downshift switch|r
277A Electric transmission fluid pump B leaks
277B electric transmission fluid pump B driver|R
277C electric transmission fluid pump B motor|T^
277Ex2 Gear on clutch #A has jumped out
2780 downshift switch|lhi
2783 torque converter|^
2784 input/turbine speed sensors A and B|=
2785 clutch actuator|^
2786 gear shift actuator|^
2787 clutch A|^
2788 Automated gearbox cannot adapt any further
2789 Clutch A cannot adapt any further
278A kickdown switch|erlhi
278F Clutch B cannot adapt any further
2790 gate select direction|eLH
2793 gear shift direction|eLH
2796 electric transmission fluid pump A|o9uv
279A Transfer case has the wrong ratio in high range
279B Transfer case has the wrong ratio in low range
279C Transfer case has the wrong ratio in neutral
279D four-wheel drive range signal|erlh
27A1 electric transmission fluid pump A|1
27A2 electric transmission fluid pump B|o9uv1
27A7x8 pressure control solenoid #A|k
27AFx2 pressure control solenoid #J|k
27B1 Control unit fails its internal check of the gear selection by the driver
27B2 Control unit fails its internal check of the gear selection
27B3 Control unit fails its internal check of the choice of the gear
27B4 Control unit fails its internal check of the driving direction
27B5 Control unit fails its internal check of the gear ratio
27B6 Control unit fails its internal check of the transmission speed sensors
27B9 pressure control solenoid N|91eIoquv
27C1 pressure control solenoid P|91eIoquv
27C9x3 pressure control solenoid #R|91eIoquv
27E1x2 electric transmission fluid pump #A pressure|-
27E3 electric transmission fluid pump control valve|wRLH
27E7 gear selector actuator B|wRLH
27EBx2 gear selector actuator #A position sensor|wrlh
27F3 clutch B|^
27F4 Gear shift lock solenoid/actuator A performs poorly or stays on
27F5 gear shift lock solenoid/actuator A|0
2800 Gear selector position sensor B has an electrical fault
2801 gear selector position sensor B|rlhi
2805 gear selector position sensors A and B|=
2806 Gear selector position sensor is not aligned
2807 pressure control solenoid G|f91
280Ax2 gear selector position sensor #A circuit|N
2810 pressure control solenoid G|eIoquv
2816 pressure control solenoid H|f91eIoquv
281Fx2 pressure control solenoid #J|f91eIoquv
2831x4 shift fork #A position|eRLHI
2845x4 Position sensor of shift fork #A wrongly reports neutral
2849x4 shift fork #A|S
284Dx4 Shift fork #A moves without a command
2851 shift fork position sensors A and B|=
2852 shift fork position sensors C and D|=
2853x2 Pressure of clutch #A falls wrongly
2855x2 Pressure of clutch #A builds up wrongly
2857x2 Pressure to engage clutch #A is wrong or too low
2859x2 Pressure to disengage clutch #A is wrong or too low
285Bx2 shift fork #A actuator|wpLH
2863 shift fork E position|eRLHI
2868 Position sensor of shift fork E wrongly reports neutral
2869 shift fork E|S
286A Shift fork E moves without a command
286B clutch A pressure engagement|H
286C clutch A pressure disengagement|H
286D Clutch A engages too slowly
286E Clutch A engages too fast
286F Clutch A disengages too slowly
2870 Clutch A disengages too fast
2871 Clutch A performs poorly or stays disengaged
2872 clutch A|6
2873 clutch B pressure engagement|H
2874 clutch B pressure disengagement|H
2875 Clutch B engages too slowly
2876 Clutch B engages too fast
2877 Clutch B disengages too slowly
2878 Clutch B disengages too fast
2879 Clutch B performs poorly or stays disengaged
287A clutch B|6
287B shift fork A calibration|N
287C transmission adaptive values|N
287D Motor of the electric transmission fluid pump has the wrong torque
287E engine disconnect clutch actuator|wRLH
2882 Engine disconnect clutch slips too much
2883 engine disconnect clutch|^O
2885 Engine disconnect clutch does not engage correctly
2886 engine disconnect clutch|C
2887 park lock/pawl actuator|ewLHR
288C engine disconnect clutch actuator|D
288D shift fork B calibration|N
288Ex2 shift fork #A actuator|D
2890x12 ion current sensing of cylinder #1|FXYZ
28C0 ion sense unit|syz
28C3 EVAP high-load purge line B|p
28C4 clutch A motor phase U-V-W|LHwp
28C8 clutch A pump motor|p
28C9 clutch A motor|ba
28CB clutch A motor position sensor|wr
28CD clutch A pressure sensor|wlhr
28D1 clutch A motor|D
28D2 clutch B motor phase U-V-W|LHwp
28D6 clutch B motor|D
28D7 clutch B pump motor|p
28D8 clutch B motor|ba
28DA clutch B motor position sensor|wr
28DC clutch B pressure sensor|wlhr
28E0 shift motor phase U-V-W|LHwp
28E4 shift motor|Dpb
28E7 shift motor position sensor|whlr
28EB shift motor position|N
28EC shift motor position sensor|B
28ED electric transmission fluid pump B|ba
28EF engine disconnect clutch actuator|91
28F1 engine disconnect clutch pressure sensor|erlhi
28F6 engine disconnect clutch actuator|I
28F7x2 exhaust pressure of bank #1|+
28F9x2 exhaust pressure of bank #1|-
)";

} // namespace overwatch::vehicles
