causeway_fuzz(enrolment_topics SOURCE enrolment_fuzz.cc DEPS gateway_dialect)
causeway_fuzz(aws_job_requests SOURCE aws_jobs_fuzz.cc DEPS gateway_dialect)
