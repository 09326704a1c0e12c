#include "trustee/loops/await.h"

#include <boost/asio/async_result.hpp>
#include <boost/asio/executor_work_guard.hpp>

namespace holdfast::trustee {

struct Suspended {
  using Token = boost::asio::use_awaitable_t<Executor>;
  using Handler = boost::asio::async_result<Token, void()>::handler_type;

  explicit Suspended(Handler continuation) : loop(continuation.get_executor()), handler(std::move(continuation)) {}

  boost::asio::executor_work_guard<Executor> loop;  ///< Keeps the event loop running while another thread has the work.
  Handler handler;
};

Async<void> suspend(std::function<void(std::shared_ptr<Suspended>)> start) {
  auto initiate = [start = std::move(start)](Suspended::Handler handler) {
    start(std::make_shared<Suspended>(std::move(handler)));
  };
  return boost::asio::async_initiate<const Suspended::Token, void()>(std::move(initiate), kAwait);
}

void resume(const std::shared_ptr<Suspended>& coroutine) {
  boost::asio::post(coroutine->loop.get_executor(), [coroutine] { coroutine->handler(); });
}

Async<void> run_on(boost::asio::thread_pool& threads, const std::function<void()>& work) {
  return suspend([&threads, &work](std::shared_ptr<Suspended> coroutine) {
    boost::asio::post(threads, [&work, coroutine = std::move(coroutine)] {
      work();
      resume(coroutine);
    });
  });
}

}  // namespace holdfast::trustee
