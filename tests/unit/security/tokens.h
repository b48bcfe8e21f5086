// SPDX-License-Identifier: Apache-2.0
// Keys and tokens of an issuer that exists only here (joserfc made them): for alice, made at 1800000000 s for an hour.
#pragma once

#include <string_view>

namespace ottla::test {

inline constexpr std::string_view kKeys =
    R"({"keys":[{"n":"s-mxsibz_GJy_hcJqBUqiiA0BqdfBXGssomPiVQTcysQnNK7oMSvrNupa-0JixRiwZUwM)"
    R"(tDfXjCgSXhWJ6TTq7RKLco7TwGi9zO7lqFVS9B5pOH-UKmQy--G2E8M3_sZmZ5ocKttczRC1_6ieChsQmP7N)"
    R"(1i8XDIo4DVU7wZPJVHd1TjE0kAthzobXMJaNXA8wAsYDQrZCxdXMBKiwxjvbxE5QEakyO5Um8PAymZp68DJ3)"
    R"(ukSYJpHB367XEAK2V4KID50FxrESUhE_JFpr9mCjr5gHNGeAUOx59ll2mhfn0ooe0nZEBpT5HABqe0g_Vgv4)"
    R"(C0_kM-x5f8bw-rNq2x3SQ","e":"AQAB","kid":"rsa","kty":"RSA"},{"crv":"P-256","x":"G8IJw)"
    R"(mj8otWI4dR5IiCfM1S6_-h1QcfVcbjiTXSRTl4","y":"3Bwyot1HP_ND3C_AvUH9gWFOpJMowu1tzj_Bs6b)"
    R"(Vp6k","kid":"ec","use":"sig","kty":"EC"},{"crv":"P-521","x":"AMArJ0Auk_E-x3M04-gg_db)"
    R"(IQcKfEddS6ZZ1dlj630AYNxOO-i2_5C8hkCh9S2wiC1lTPtYDemLH7Qwwipe_uHnv","y":"AY4Vcmu3shNI)"
    R"(cRA3OPCjGW264toi-nse_pCgPidi4n81fGRMu3BowTkoqrHD1CK-viBBuFvjw6i-fHiUjHdjSiEz","kid":)"
    R"("ec5","kty":"EC"}]})";
inline constexpr std::string_view kRs256 =
    R"(eyJ0eXAiOiJKV1QiLCJhbGciOiJSUzI1NiIsImtpZCI6InJzYSJ9.eyJpc3MiOiJodHRwczovL2lzc3Vlci5)"
    R"(0ZXN0IiwiYXVkIjpbImthZmthIiwib3RoZXIiXSwic3ViIjoiYWxpY2UiLCJpYXQiOjE4MDAwMDAwMDAsImV)"
    R"(4cCI6MTgwMDAwMzYwMCwic2NvcGUiOiJ4In0.YUFEkv-xuxaOidtXI8E1mbfIOLOddx5hUYdOkT8mxTW3aK7)"
    R"(WaBJLKmZUwk4pZTQu-U0sUDAHE-tVo7V83xsJJFo-9zjGXChGyq8OcbJWcQTNW9xB8J2b1PJ9uqt9YoUKvKj)"
    R"(4gZIMSt0iRzW3s1GYHtIOLcMmnFfz-0tsePdfbcm4afP6OcupckLFQfuLhRBmJ01eSiOcKcDPZZ3dCRF1O7O)"
    R"(JVKcPG89mGspsDl7B-2wqNU22pt0MrlfAe552cUsRyvUkxS4TcP5YZGTkCyooJWu0oDM6U8Y7WJktjMqItf7)"
    R"(Rn0xGQkxHLve_Ay8Td_K1Ox7rxa15HrEXwh-808F5Sg)";
inline constexpr std::string_view kPs384 =
    R"(eyJ0eXAiOiJKV1QiLCJhbGciOiJQUzM4NCIsImtpZCI6InJzYSJ9.eyJpc3MiOiJodHRwczovL2lzc3Vlci5)"
    R"(0ZXN0IiwiYXVkIjpbImthZmthIiwib3RoZXIiXSwic3ViIjoiYWxpY2UiLCJpYXQiOjE4MDAwMDAwMDAsImV)"
    R"(4cCI6MTgwMDAwMzYwMCwic2NvcGUiOiJ4In0.PoDZQ1V-GEe-KE-XxFhX1UzIBr39aAqFFyXQ5Rdp63vOTOc)"
    R"(gCIjvvs3tBw4auy08OUXly-wDpeaPT7w4V-8NlXPUYcrIQ21CI6k38DzwGyjcX4te7xJkLyklDLevV7_hCnP)"
    R"(bVsjEEpgrmP_aejbx-RFTpPOv_1yZyUTdtLZIX9kUxesmdeMb2ZUxloqJVbvzQQ4g9moKRvg5lc-ydIURyAm)"
    R"(L3EWge886qLH49eLvf3f7atbr63UP1Rmk45W7jwIdebx1LfK5sbuqsQeYIYdeXS-0wp5W6EmH8kx6ZhqWcz7)"
    R"(_YZPY9vqNV9-RWMzXZIEAYdTTBXA1UalyR8KCCLOfxw)";
inline constexpr std::string_view kEs256 =
    R"(eyJ0eXAiOiJKV1QiLCJhbGciOiJFUzI1NiIsImtpZCI6ImVjIn0.eyJpc3MiOiJodHRwczovL2lzc3Vlci50)"
    R"(ZXN0IiwiYXVkIjpbImthZmthIiwib3RoZXIiXSwic3ViIjoiYWxpY2UiLCJpYXQiOjE4MDAwMDAwMDAsImV4)"
    R"(cCI6MTgwMDAwMzYwMCwic2NvcGUiOiJ4In0.8HsahkoJmbBUE3l-t27z05cDyVaTGS9en4IAv1ANAj0zdAOd)"
    R"(aL7a2AKduicMU6zB5FJp_9ntHOMgBaXM8uox7g)";
inline constexpr std::string_view kEs512 =
    R"(eyJ0eXAiOiJKV1QiLCJhbGciOiJFUzUxMiIsImtpZCI6ImVjNSJ9.eyJpc3MiOiJodHRwczovL2lzc3Vlci5)"
    R"(0ZXN0IiwiYXVkIjpbImthZmthIiwib3RoZXIiXSwic3ViIjoiYWxpY2UiLCJpYXQiOjE4MDAwMDAwMDAsImV)"
    R"(4cCI6MTgwMDAwMzYwMCwic2NvcGUiOiJ4In0.AA7IvTCnMKd_EhY-oizCsaqagX2mMQEIMPGqg4LDGc5nI8y)"
    R"(vJ-nwKXOLC2zbxYMGpiZ-trNOSsw3ju6ANNlQMh8uAZR-QoNca3p87mJgg8dc1B2TTqd3CqaF36k5eHQ7fOX)"
    R"(sz05G_fO3bKvttoXCOve9qz9qEJAhkd3vWpeeIz-mmo4H)";
inline constexpr std::string_view kSingleAudience =
    R"(eyJ0eXAiOiJKV1QiLCJhbGciOiJFUzI1NiIsImtpZCI6ImVjIn0.eyJpc3MiOiJodHRwczovL2lzc3Vlci50)"
    R"(ZXN0IiwiYXVkIjoia2Fma2EiLCJzdWIiOiJhbGljZSIsImlhdCI6MTgwMDAwMDAwMCwiZXhwIjoxODAwMDAz)"
    R"(NjAwLCJzY29wZSI6IngifQ.jKHkDRQCsJdkw7QhgiizbgNRUQ3hJxSOpFZb-EXSh25e1pJMKv7c8md9ewzZd)"
    R"(bazLshcOi7qyNCsK_dnTXSvsA)";
inline constexpr std::string_view kForOthers =
    R"(eyJ0eXAiOiJKV1QiLCJhbGciOiJFUzI1NiIsImtpZCI6ImVjIn0.eyJpc3MiOiJodHRwczovL2lzc3Vlci50)"
    R"(ZXN0IiwiYXVkIjoib3RoZXIiLCJzdWIiOiJhbGljZSIsImlhdCI6MTgwMDAwMDAwMCwiZXhwIjoxODAwMDAz)"
    R"(NjAwLCJzY29wZSI6IngifQ.RNjhs_nnJtYnysjPdm6raShD1cLSqmxXPYW_oWvGN0IE7On5rCmCcE5UEUGxt)"
    R"(Yw2pEghSjAkD8aj_XaJH_HOpw)";
inline constexpr std::string_view kWithoutEnd =
    R"(eyJ0eXAiOiJKV1QiLCJhbGciOiJFUzI1NiIsImtpZCI6ImVjIn0.eyJpc3MiOiJodHRwczovL2lzc3Vlci50)"
    R"(ZXN0IiwiYXVkIjpbImthZmthIiwib3RoZXIiXSwic3ViIjoiYWxpY2UiLCJpYXQiOjE4MDAwMDAwMDAsInNj)"
    R"(b3BlIjoieCJ9.YrZjLhAHHva1ZiPQG29f2LIMrm7HcRN6HOIHpHwMfKbhsRqsqye5DmOs5abBWgp_tMf4fmm)"
    R"(ktmtPPRisHopzxA)";

}  // namespace ottla::test
