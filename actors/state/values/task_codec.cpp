#include "actors/state/values/task_codec.hpp"

#include "actors/seams/invariant.hpp"
#include "actors/state/values/keys.hpp"
#include "messages/codec.hpp"

namespace overwatch {

namespace {

// Length-prefixed, so that the struct may grow while something follows it.
template <class T>
void append(std::string& out, const T& x) {
  auto bytes = encode(x);
  encoder{out}.put_size(bytes.size());
  out += bytes;
}

// Returns what follows.
template <class T>
std::string_view take(std::string_view record, T& x, std::string_view what) {
  decoder f{record};
  const auto bytes = f.get_bytes();
  invariant(f.ok() && decode(bytes, x), what);
  return f.rest();
}

} // namespace

std::string encode_spec(const task_spec& spec, std::string_view payload) {
  std::string record;
  append(record, spec);
  record += payload;
  return record;
}

void decode_spec(std::string_view record, task_spec& spec, std::string* payload) {
  auto rest = take(record, spec, "a stored task is readable");
  if (payload)
    payload->assign(rest);
}

std::string encode_state(const task_state& state) {
  std::string record;
  append(record, state);
  return record;
}

std::string encode_task(const task_state& state, const task_spec& spec, std::string_view payload) {
  std::string record;
  append(record, state);
  append(record, spec);
  record += payload;
  return record;
}

std::string_view decode_state(std::string_view record, task_state& state) {
  return take(record, state, "a stored task state is readable");
}

bool read_task(const store_reader& db, partition_id partition, const task_id& id, task_spec& spec, task_state& state,
               std::string* payload) {
  auto record = db.get(key_space::state, keys::state(partition, id));
  if (!record)
    return false;
  auto whole = decode_state(*record, state);
  if (!whole.empty()) {
    decode_spec(whole, spec, payload);
    return true;
  }
  auto spec_record = db.get(key_space::state, keys::spec(partition, id));
  if (!spec_record)
    return false; // deleted between the two
  decode_spec(*spec_record, spec, payload);
  return true;
}

std::string read_payload(const store_reader& db, partition_id partition, const task_id& id) {
  if (auto apart = db.get(key_space::state, keys::payload(partition, id)))
    return std::move(*apart);
  task_spec spec;
  task_state state;
  std::string payload;
  read_task(db, partition, id, spec, state, &payload);
  return payload;
}

} // namespace overwatch
